# yaml-language-server: $schema=./node_modules/landfall/schema/cluster.json
# This file describes the cluster. Keep it in git, together with landfall.lock. Do not write passwords or keys into it.
# A line such as "#runtime: cri-o" shows a default. To change it, remove the # and edit the value.

apiVersion: landfall/v1
kind: Cluster
name: harbour

# A minor version: landfall.lock records the exact one. You can also write an exact version: "1.36.3".
# Most add-ons support the second newest minor version. Keep the quotes: without them, 1.30 would be the number 1.3.
kubernetes: "1.36"

# The name of the API server in certificates and kubeconfigs. It must stay valid when a host is replaced. Landfall
# writes the default name into /etc/hosts of the nodes. For a team, use a name in your own DNS or a load balancer.
# Without a load balancer, several control planes can share a free address: write virtualIP instead of address.
#endpoint:
#  address: api.harbour.internal:6443

# You cannot change these settings later. pods and services must not contain addresses that the nodes connect to.
network:
# calico, cilium, flannel (the smallest), or none to install your own. NetworkPolicies work with all three.
  plugin: calico
# You can also set encapsulation (vxlan, cross-subnet, none), mtu, and with cilium kubeProxy: replace. By default,
# Landfall chooses encapsulation and mtu for your hosts, and records them in landfall.lock.
# Does not overlap with the networks around web-1: 10.0.0.0/24 (eth0) and 10.244.7.0/24 (wg0).
# The more usual 10.244.0.0/16 overlaps with 10.244.7.0/24 (wg0).
# Each node gets a /24 of it: room for 256 nodes.
  pods: 10.200.0.0/16
# Does not overlap with these networks or with pods.
# Room for 65,534 Services. The default of kubeadm, a /12, uses 16 times as many addresses.
  services: 10.96.0.0/16
# Many charts expect this name.
#  domain: cluster.local

# cri-o is made for Kubernetes and has a release for each minor version. Most clusters use containerd.
#runtime: cri-o

# A new cluster has an audit log, encrypted Secrets, Pod Security and more. landfall defaults lists their fields.

# Landfall uses your ssh_config and ssh-agent. Settings in this section have priority.
#ssh: {}

# address is what ssh connects to: an IP address, a name, or an alias in your ssh_config. If the other nodes need
# another address, add internalAddress. hostKey is the key of the host: landfall hosts trust prints it.
# The only node takes workloads too.
# web-1 on 2026-11-26: Debian GNU/Linux 12 (bookworm) on amd64, 4 CPUs, 8 GiB of memory. It has 10.0.0.11/24 (eth0).
nodes:
  - name: web-1
    role: control-plane
    address: cp-0
    hostKey: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFMTqiZEGpFs7xOUL4bIIBrGr1f09C1qIbQba8GGn3km"
