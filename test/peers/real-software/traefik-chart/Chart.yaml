apiVersion: v2
name: traefik
description: Traefik as an ingress controller. The test adds a file that makes the release large.
version: 1.0.0
