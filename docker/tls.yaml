# SPDX-License-Identifier: Apache-2.0
# Adds TLS on both ports, and tokens, to compose.yaml: see "TLS" in docs/compose.md.
#
# The cluster key is in a volume, because the containers' user cannot read a private file of yours. The volume is
# external, so `down -v` keeps it.
x-settings: &settings
  CURLEW_CLUSTER_KEY: /key/cluster.key
  CURLEW_ROOT_TOKEN_FILE: /key/cluster.key
  CURLEW_ACCESS: closed
  CURLEW_ALLOWED_HOST: ${CURLEW_ALLOWED_HOST:-curlew} # further names for the certificates
  # For `curlew` in the containers.
  CURLEW_TOKEN_FILE: /key/cluster.key
  CURLEW_AUTHORITY: /key/cluster.key

services:
  n1:
    environment: {<<: *settings, CURLEW_CLIENT_URL: "https://${CURLEW_ADDRESS:-127.0.0.1}:2181"}
    volumes: ["key:/key:ro"]
  n2:
    environment: {<<: *settings, CURLEW_CLIENT_URL: "https://${CURLEW_ADDRESS:-127.0.0.1}:2182"}
    volumes: ["key:/key:ro"]
  n3:
    environment: {<<: *settings, CURLEW_CLIENT_URL: "https://${CURLEW_ADDRESS:-127.0.0.1}:2183"}
    volumes: ["key:/key:ro"]
  n4:
    environment: {<<: *settings, CURLEW_CLIENT_URL: "https://${CURLEW_ADDRESS:-127.0.0.1}:2184"}
    volumes: ["key:/key:ro"]
  n5:
    environment: {<<: *settings, CURLEW_CLIENT_URL: "https://${CURLEW_ADDRESS:-127.0.0.1}:2185"}
    volumes: ["key:/key:ro"]

volumes:
  key:
    external: true
    name: ${COMPOSE_PROJECT_NAME:-curlew}-key
