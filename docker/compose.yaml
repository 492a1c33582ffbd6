# SPDX-License-Identifier: Apache-2.0
# Three nodes on one machine: docker compose -f docker/compose.yaml up --build --wait
# (with the older docker-compose: docker-compose -f docker/compose.yaml up --build -d).
#
# All nodes have the same settings: each finds itself in CURLEW_PEERS by its host name. The client ports are published
# only to this machine, so clients need no token. CURLEW_ADDRESS=0.0.0.0 publishes them to other machines too. Then
# every client needs a token. To print the first one, run:
#   docker compose -f docker/compose.yaml exec -T n1 curlewd token
# Port 2190, for connections between nodes, is not published.
x-node: &node
  image: ${CURLEW_IMAGE:-curlew}
  environment:
    CURLEW_PEERS: n1,n2,n3
    CURLEW_PUBLISHED: ${CURLEW_ADDRESS:-127.0.0.1}:2181 # the address on which `ports` publishes the node
  healthcheck:
    test: ["CMD", "/usr/bin/curlewd", "health"]
    interval: 1s
    timeout: 3s
    retries: 3
    start_period: 120s
  restart: unless-stopped
  stop_grace_period: 30s # a node normally stops within a second
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
  n1:
    <<: *node
    # Only this node builds the image. Compose would give each node another one, under the same name.
    build:
      context: ..
      dockerfile: docker/Dockerfile
    hostname: n1
    ports: ["${CURLEW_ADDRESS:-127.0.0.1}:2181:2181"]
    volumes: ["n1:/data"]
  n2:
    <<: *node
    hostname: n2
    ports: ["${CURLEW_ADDRESS:-127.0.0.1}:2182:2181"]
    volumes: ["n2:/data"]
  n3:
    <<: *node
    hostname: n3
    ports: ["${CURLEW_ADDRESS:-127.0.0.1}:2183:2181"]
    volumes: ["n3:/data"]
  # Two more nodes, which must be invited to join: see "Five containers" in docs/deployment.md.
  n4:
    <<: *node
    hostname: n4
    profiles: [five]
    ports: ["${CURLEW_ADDRESS:-127.0.0.1}:2184:2181"]
    volumes: ["n4:/data"]
  n5:
    <<: *node
    hostname: n5
    profiles: [five]
    ports: ["${CURLEW_ADDRESS:-127.0.0.1}:2185:2181"]
    volumes: ["n5:/data"]

volumes:
  n1:
  n2:
  n3:
  n4:
  n5:
