# A Quorate cluster of three nodes, on this machine: docs/operations/docker-compose.md.
#
# More nodes: `quorate compose --nodes 5 > docker-compose.override.yml`, which repeats the node
# settings below. This file works with Compose v2 and 1.29.

x-node: &node
  image: ${QUORATE_IMAGE:-quorate:local}
  depends_on:
    init:
      condition: service_completed_successfully
  restart: unless-stopped
  stop_grace_period: 20s  # a node drains its calls within 5 s
  networks: [cluster]
  read_only: true
  tmpfs: ["/tmp:size=16m"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 512m  # several times the normal use; a leak kills the container, not the host
  pids_limit: 400  # a dozen threads, and more for each core of the host
  cpus: 1.0
  logging:
    driver: json-file
    options: {max-size: 10m, max-file: "3"}

x-tool: &tool
  image: ${QUORATE_IMAGE:-quorate:local}
  healthcheck: {disable: true}  # the image's check is for nodes
  read_only: true
  tmpfs: ["/tmp:size=16m"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 256m
  pids_limit: 400
  logging:
    driver: json-file
    options: {max-size: 1m, max-file: "1"}

x-web: &web
  image: ${QUORATE_IMAGE:-quorate:local}
  depends_on:
    init:
      condition: service_completed_successfully
  restart: unless-stopped
  entrypoint: ["quorate-web"]
  command: ["--config", "/web/cluster/web.toml"]
  healthcheck:
    test: ["CMD", "python3", "-P", "-c", "from urllib.request import urlopen; urlopen('http://127.0.0.1:7800/ready', timeout=4)"]
    interval: 10s
    timeout: 60s  # as for nodes: see Dockerfile
    start_period: 30s
    retries: 3
  networks: [cluster]
  volumes: ["web:/web:ro"]
  read_only: true
  tmpfs: ["/tmp:size=256m"]  # records of sealed elections: see docs/operations/web-server.md
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 512m
  pids_limit: 400
  cpus: 1.0
  logging:
    driver: json-file
    options: {max-size: 10m, max-file: "3"}

services:
  # Creates the keys and certificates once, and fills the volumes. Only this service mounts the vault.
  init:
    <<: *tool
    build:
      context: .
      args:  # see Dockerfile
        BASE_IMAGE: ${BASE_IMAGE:-python:3.11.13-slim-bookworm}
        BUILD_IMAGE: ${BUILD_IMAGE:-}
    entrypoint: ["quorate", "compose", "init", "--nodes", "3"]
    command: []
    network_mode: none
    volumes:
      - vault:/vault
      - officers:/officers
      - web:/web
      - n1:/nodes/n1
      - n2:/nodes/n2
      - n3:/nodes/n3

  # The nodes use the image's health check: a healthy node votes and knows a leader.
  n1:
    <<: *node
    hostname: n1
    volumes: ["n1:/var/lib/quorate"]
    ports:
      - "127.0.0.1:${QUORATE_N1_PORT:-7401}:7400"
  n2:
    <<: *node
    hostname: n2
    volumes: ["n2:/var/lib/quorate"]
    ports:
      - "127.0.0.1:${QUORATE_N2_PORT:-7402}:7400"
  n3:
    <<: *node
    hostname: n3
    volumes: ["n3:/var/lib/quorate"]
    ports:
      - "127.0.0.1:${QUORATE_N3_PORT:-7403}:7400"

  # The voting site: one web server for each node, for browsers on this machine.
  w1:
    <<: *web
    ports:
      - "127.0.0.1:${QUORATE_W1_PORT:-7801}:7800"
  w2:
    <<: *web
    ports:
      - "127.0.0.1:${QUORATE_W2_PORT:-7802}:7800"
  w3:
    <<: *web
    ports:
      - "127.0.0.1:${QUORATE_W3_PORT:-7803}:7800"

  # `docker compose run --rm cli vote ...`: voters' keys and the officers' certificates are in its volume.
  cli:
    <<: *tool
    profiles: [cli]
    entrypoint: ["quorate"]
    command: ["--help"]
    working_dir: /home/quorate
    networks: [cluster]
    volumes: ["officers:/home/quorate"]

networks:
  cluster:  # without masquerading, so the containers cannot reach other networks
    driver: bridge
    driver_opts:
      com.docker.network.bridge.enable_ip_masquerade: "false"

volumes:
  vault:
  officers:
  web:
  n1:
  n2:
  n3:
