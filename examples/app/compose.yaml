# SPDX-License-Identifier: Apache-2.0
# An application beside the cluster of docker/compose.yaml: see "Run an application" in docs/compose.md.
services:
  app:
    build: {context: ., target: app}
    deploy: {replicas: 2}
    environment: {CURLEW_URL: "n1,n2,n3", NETWORK: &network curlew_default}
    restart: unless-stopped
  nginx:
    build: {context: ., target: nginx}
    environment: {CURLEW_URL: "n1,n2,n3"}
    ports: ["127.0.0.1:8080:80"]
    restart: unless-stopped

# Do not `include:` the cluster's file instead. That ignores its .env, and so describes nodes without TLS.
networks:
  default: {external: true, name: *network}
