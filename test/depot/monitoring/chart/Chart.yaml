# A stand-in for upstream's chart, which is in no package registry. It runs the real programs under the same names, and reads the same values. It has no Grafana.
apiVersion: v2
name: kube-prometheus-stack
version: 88.5.3
