apiVersion: v2
name: traefik
description: A stand-in for the chart of Traefik, which no package registry publishes. It knows only the values that Landfall sets.
version: 41.3.0
appVersion: v3.7.11
