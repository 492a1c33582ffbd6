# SPDX-License-Identifier: Apache-2.0
# Three nodes on one machine: docker compose -f docker/compose.yaml up --build --wait
# (with the older docker-compose: docker-compose -f docker/compose.yaml up --build -d).
#
# All nodes have the same settings: each finds itself in CURLEW_PEERS by its host name. They are published
# for this machine alone, so clients on it need no token. CURLEW_ADDRESS=0.0.0.0 publishes them for others, too: then
# everybody needs one, and the first is printed by
#   docker compose -f docker/compose.yaml exec -T n1 curlewd token
# Port 2190, where the nodes talk to each other, is not published at all.
x-node: &node
  image: ${CURLEW_IMAGE:-curlew}
  build:
    context: ..
    dockerfile: docker/Dockerfile
  environment:
    CURLEW_PEERS: n1,n2,n3
    CURLEW_PUBLISHED: ${CURLEW_ADDRESS:-127.0.0.1}:2181 # says to the node whom `ports` lets in
  healthcheck:
    test: ["CMD", "/usr/bin/curlewd", "health"]
    interval: 1s
    timeout: 3s
    retries: 3
    start_period: 120s
  restart: unless-stopped
  stop_grace_period: 30s # it needs less than one
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
  n1:
    <<: *node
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
  # Two more, once they are invited: docs/deployment.md, Five containers.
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
