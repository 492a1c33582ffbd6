# SPDX-License-Identifier: Apache-2.0
# Three nodes on one machine: docker compose -f docker/compose.yaml up --build --wait
# (with the older docker-compose: docker-compose -f docker/compose.yaml up --build -d).
#
# The nodes differ only in their URL: each finds itself in CURLEW_PEERS by its host name. The client ports are published
# only to this machine, so clients need no token. CURLEW_ADDRESS=0.0.0.0 publishes them to other machines too. Then
# every client needs a token. To print the first one, run:
#   docker compose -f docker/compose.yaml exec -T n1 curlewd token
# Port 2190, for connections between nodes, is not published. docs/compose.md covers TLS, upgrades and backups.
x-settings: &settings
  CURLEW_PEERS: n1,n2,n3
  CURLEW_STOP_WITHIN: 60s # for TLS clients to move to the other nodes
  CURLEW_CREATE_CLUSTER: ${CURLEW_CREATE_CLUSTER:-auto} # once the cluster exists: never
  CURLEW_PUBLISHED: ${CURLEW_ADDRESS:-127.0.0.1}:2181 # the address on which `ports` publishes the node
  CURLEW_TOKEN_FILE: ${CURLEW_CONTAINER_TOKEN_FILE:-} # for `curlew` in the containers
  # Unset, unless .env asks for TLS. Then a command that leaves out tls.yaml cannot start the nodes without TLS.
  CURLEW_CLUSTER_KEY:
  # Your own pages, and that of the profile `dashboard`.
  CURLEW_CORS_TOKEN_ORIGIN: ${CURLEW_CORS_TOKEN_ORIGIN:-},http://${CURLEW_ADDRESS:-127.0.0.1}:2180,http://localhost:2180

x-first-node: &first-node
  image: ${CURLEW_IMAGE:-curlew}
  healthcheck:
    test: ["CMD", "/usr/bin/curlewd", "health"]
    interval: 3s # each check starts a process, which costs as much as one second of an idle node
    timeout: 3s
    retries: 3
    start_period: 120s
  restart: unless-stopped
  stop_grace_period: 75s # above CURLEW_STOP_WITHIN. Without TLS clients, a node stops within a second
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

# Only n1 builds or pulls the image. Otherwise Compose would build another one for each node, under the same name,
# or ask a registry for the one that it is about to build.
x-node: &node
  <<: *first-node
  pull_policy: never

x-example: &example
  profiles: [dashboard]
  image: ${CURLEW_EXAMPLE_IMAGE:-node:26-slim}
  working_dir: /src/examples/dashboard
  volumes: ["../examples:/src/examples:ro", "../clients:/src/clients:ro"]
  environment: {CURLEW_URL: "n1,n2,n3"}
  user: nobody
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
  n1:
    <<: *first-node
    build:
      context: ..
      dockerfile: docker/Dockerfile
    hostname: n1
    environment: {<<: *settings, CURLEW_CLIENT_URL: "http://${CURLEW_ADDRESS:-127.0.0.1}:2181"}
    ports: ["${CURLEW_ADDRESS:-127.0.0.1}:2181:2181"]
    volumes: ["n1:/data"]
  n2:
    <<: *node
    hostname: n2
    environment: {<<: *settings, CURLEW_CLIENT_URL: "http://${CURLEW_ADDRESS:-127.0.0.1}:2182"}
    ports: ["${CURLEW_ADDRESS:-127.0.0.1}:2182:2181"]
    volumes: ["n2:/data"]
  n3:
    <<: *node
    hostname: n3
    environment: {<<: *settings, CURLEW_CLIENT_URL: "http://${CURLEW_ADDRESS:-127.0.0.1}:2183"}
    ports: ["${CURLEW_ADDRESS:-127.0.0.1}:2183:2181"]
    volumes: ["n3:/data"]
  # Two more nodes, which must be invited to join: see "Five containers" in docs/compose.md.
  n4:
    <<: *node
    hostname: n4
    environment: {<<: *settings, CURLEW_CLIENT_URL: "http://${CURLEW_ADDRESS:-127.0.0.1}:2184"}
    profiles: [five]
    ports: ["${CURLEW_ADDRESS:-127.0.0.1}:2184:2181"]
    volumes: ["n4:/data"]
  n5:
    <<: *node
    hostname: n5
    environment: {<<: *settings, CURLEW_CLIENT_URL: "http://${CURLEW_ADDRESS:-127.0.0.1}:2185"}
    profiles: [five]
    ports: ["${CURLEW_ADDRESS:-127.0.0.1}:2185:2181"]
    volumes: ["n5:/data"]
  # Restores into n1, and moves the old data of all nodes aside: see "Restore a backup" in docs/compose.md.
  restore:
    profiles: [restore]
    image: ${CURLEW_IMAGE:-curlew}
    pull_policy: never
    entrypoint: [bash, /restore-volumes.sh]
    environment: {OTHERS: n2 n3 n4 n5}
    working_dir: /volumes
    volumes:
      - ./restore-volumes.sh:/restore-volumes.sh:ro
      - n1:/data # only here does a new volume get the right owner
      - n1:/volumes/n1
      - n2:/volumes/n2
      - n3:/volumes/n3
      - n4:/volumes/n4
      - n5:/volumes/n5
    healthcheck: {disable: true}
    network_mode: none
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
  # A dashboard at http://127.0.0.1:2180, and workers that it shows: see examples/README.md.
  dashboard:
    <<: *example
    command: [node, serve.mjs, 0.0.0.0]
    ports: ["${CURLEW_ADDRESS:-127.0.0.1}:2180:2180"]
  worker-1:
    <<: *example
    command: [node, worker.mjs, worker-1]
  worker-2:
    <<: *example
    command: [node, worker.mjs, worker-2]
  worker-3:
    <<: *example
    command: [node, worker.mjs, worker-3]

volumes:
  n1:
  n2:
  n3:
  n4:
  n5:
