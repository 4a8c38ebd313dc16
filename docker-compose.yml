# Quorate on one machine: three nodes, the voting site, the desk and scheduled backups.
# With QUORATE_DOMAIN in `.env`, Caddy serves the site and the desk over HTTPS. Without it, only
# this machine reaches them. See docs/operations/compose-server.md and docker-compose.md beside it.
#
# Just the cluster: `docker compose up --detach --wait n1 n2 n3`. With QUORATE_LAB=1, new volumes
# become a lab for the course's clients: no TLS, and anyone is an officer.
#
# To try a new version, QUORATE_TRIAL gives its image another name. Only the nodes, `init`, `restore`
# and `cli` use that name, so the desk keeps its version: see docs/operations/trying-an-upgrade.md.
#
# More nodes: `quorate compose --nodes 5 > docker-compose.override.yml`, which repeats the node
# settings below. This file works with Compose 2 and newer, and with 1.29.

x-node: &node
  image: ${QUORATE_IMAGE:-quorate:local}${QUORATE_TRIAL:-}
  pull_policy: never  # `init` builds it
  depends_on:
    init:
      condition: service_completed_successfully
  labels: {quorate.domain: "${QUORATE_DOMAIN:-}"}  # a new domain restarts it, with course_login off
  restart: unless-stopped
  stop_grace_period: 20s  # a node drains its calls within 5 s
  networks: [cluster]
  read_only: true
  tmpfs: ["/tmp:size=16m"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 1536m  # enough for 100,000 members; a leak kills the container, not the host
  pids_limit: 400  # a dozen threads, and more for each core of the host
  cpus: ${QUORATE_CPUS:-1.0}
  logging:
    driver: json-file
    options: {max-size: 10m, max-file: "3"}

x-tool: &tool
  image: ${QUORATE_IMAGE:-quorate:local}
  pull_policy: never  # `init` builds it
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

# Each server needs a health check: `up --wait` of Compose 2 fails on one that is disabled.
x-server: &server
  <<: *tool
  depends_on:
    init:
      condition: service_completed_successfully
  restart: unless-stopped
  mem_limit: 512m
  cpus: ${QUORATE_CPUS:-1.0}
  logging:
    driver: json-file
    options: {max-size: 10m, max-file: "3"}

x-health-check: &health-check
  test: ["CMD", "http-ready"]
  interval: 10s
  timeout: 60s  # as for nodes: see Dockerfile
  start_period: 5m  # on a busy machine, a shorter one would make `up` fail while the desk starts
  retries: 3

# The portal, where members ask for their link and give proxies.
x-portal: &portal
  QUORATE_PORTAL: ${QUORATE_PORTAL:-}
  QUORATE_PORTAL_DOMAIN: ${QUORATE_PORTAL_DOMAIN:-}
  QUORATE_PORTAL_PORT: ${QUORATE_PORTAL_PORT:-}

x-web: &web
  <<: *server
  entrypoint:
    - sh
    - -ec
    - >-
      . /web/addresses.env;
      exec quorate-web $${HAS_PORTAL:+--portal-url "$$PORTAL_URL"}
      $${SITE_HAS_PORTAL:+--portal-upstream desk:7810} "$$@"
    - quorate-web
  environment: *portal
  command: ["--config", "/web/cluster/web.toml", "--desk-folder", "/organisation"]
  healthcheck: *health-check
  networks: [cluster, proxy]
  volumes: ["web:/web:ro", "organisation:/organisation:ro"]
  tmpfs: ["/tmp:size=256m"]  # records of sealed elections

# `init` checks these, and writes the addresses into /web/addresses.env. The services that
# read that file get them too, so that Compose restarts those services after a change.
x-settings: &settings
  <<: *portal
  QUORATE_DOMAIN: ${QUORATE_DOMAIN:-}
  QUORATE_DESK_DOMAIN: ${QUORATE_DESK_DOMAIN:-}
  QUORATE_DESK_PORT: ${QUORATE_DESK_PORT:-7800}
  QUORATE_W1_PORT: ${QUORATE_W1_PORT:-7801}
  QUORATE_ACME_DIRECTORY: ${QUORATE_ACME_DIRECTORY:-https://acme-v02.api.letsencrypt.org/directory}
  QUORATE_ACME_ROOT: ${QUORATE_ACME_ROOT:-}
  SSL_CERT_FILE: /etc/acme-root.pem  # trusted beside the system's CAs

x-acme-root: &acme-root
  type: bind
  source: ${QUORATE_ACME_ROOT:-/dev/null}
  target: /etc/acme-root.pem
  read_only: true

x-lab: &lab
  QUORATE_LAB: ${QUORATE_LAB:-}

x-off-site: &off-site
  QUORATE_BACKUP_OFF_SITE: ${QUORATE_BACKUP_OFF_SITE:-}
  SSL_CERT_FILE: /etc/acme-root.pem

services:
  # Creates the keys and certificates once, and fills the volumes.
  init:
    <<: *tool
    image: &newest-image ${QUORATE_IMAGE:-quorate:local}${QUORATE_TRIAL:-}
    build: &build
      context: .
      args:  # see Dockerfile
        BASE_IMAGE: ${BASE_IMAGE:-}
        BUILD_IMAGE: ${BUILD_IMAGE:-}
        CADDY_IMAGE: ${CADDY_IMAGE:-}
    entrypoint: ["quorate", "compose", "init", "--nodes", "3"]
    command: []
    environment:
      <<: [*settings, *off-site, *lab]
      QUORATE_TRIAL: ${QUORATE_TRIAL:-}
    network_mode: none
    mem_limit: 2g  # for restoring a large backup
    volumes: &all-volumes
      - vault:/vault
      - officers:/officers
      - web:/web
      - n1:/nodes/n1
      - n2:/nodes/n2
      - n3:/nodes/n3
      - registrar:/registrar
      - organisation:/organisation
      - backups:/backups
      - *acme-root

  # Renews the certificates at each start, also after a reboot, when `init` does not run, and then
  # once a day. In between only a shell runs. It goes by the date, since `sleep` misses a suspend.
  renew:
    <<: *server
    entrypoint:
      - bash
      - -c
      - >-
        trap 'exit 0' TERM;
        while true; do
        printf -v today '%(%F)T';
        [ "$$today" = "$$checked" ] || { quorate compose init --only-renew && checked=$$today; };
        sleep 60 & wait;
        done
    command: []
    healthcheck:
      <<: *health-check
      test: ["CMD", "true"]  # the desk reports a certificate that was not renewed
      interval: 30s
    network_mode: none
    volumes: *all-volumes

  # `docker compose run --rm -T restore < backup.key` fills empty volumes from the off-site target.
  # It is the only service with both the vault and a network, and refuses a vault that is filled.
  restore:
    <<: *tool
    image: *newest-image
    profiles: [restore]
    build: *build
    entrypoint: quorate compose init --nodes 3 --restore off-site --key -
    command: []
    environment:
      <<: [*settings, *off-site, *lab]
    networks: [access]
    extra_hosts: ["host.docker.internal:host-gateway"]
    mem_limit: 2g
    volumes: *all-volumes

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

  # The voting site: one web server for each node. Their own ports are for browsers on this machine.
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

  # The desk shares its folder with `cli`, but sees only the registrar's key there.
  desk:
    <<: *server
    # Without a domain, the site is at the host's 127.0.0.1, which the desk cannot watch from here.
    entrypoint:
      - sh
      - -ec
      - >-
        . /web/addresses.env;
        case "$$SITE_URL" in http://*)
        export QUORATE_UNCHECKED_DOMAINS="127.0.0.1 $${QUORATE_UNCHECKED_DOMAINS:-}";; esac;
        echo "For a link to the desk, run: docker compose run --rm link";
        exec quorate desk --folder /home/quorate --public-url "$$DESK_URL" --site "$$SITE_URL"
        --listen 0.0.0.0:7800 $${PORTAL_URL:+--portal-url "$$PORTAL_URL" --portal-listen 0.0.0.0:7810}
        --trusted-proxy 10.0.0.0/8 --trusted-proxy 172.16.0.0/12 --trusted-proxy 192.168.0.0/16
    command: []
    environment:
      <<: *settings
      # Otherwise glibc keeps the memory of a large upload, once for each thread.
      MALLOC_ARENA_MAX: "1"
      MALLOC_MMAP_THRESHOLD_: "1048576"
    healthcheck: *health-check
    working_dir: /home/quorate
    networks: [access, cluster]
    extra_hosts: ["host.docker.internal:host-gateway"]
    volumes:
      - officers:/home/quorate
      - registrar:/home/quorate/cluster:ro
      - organisation:/home/quorate/public
      - web:/web:ro
      - *acme-root
    tmpfs: ["/tmp:size=256m"]
    mem_limit: 1g  # counting holds the whole record
    ports:
      - "127.0.0.1:${QUORATE_DESK_PORT:-7800}:7800"
      - "127.0.0.1:${QUORATE_PORTAL_PORT:-}:7810"  # unset: any free port, so it is in nobody's way

  # Prints a one-time link to the desk, until an officer has a passkey.
  # `docker compose run --rm link NAME` invites an officer at any time.
  # It depends on no service, because `run` would replace that one's container after a build.
  link: &link
    <<: *tool
    profiles: [link]
    entrypoint: ["quorate", "desk", "invite", "--folder", "/home/quorate"]
    command: ["--first"]
    working_dir: /home/quorate
    networks: [cluster]  # the accounts are kept there
    volumes: ["officers:/home/quorate"]
    logging: {driver: none}  # the link is a secret

  # The same for `up`, once the desk runs.
  first-link:
    <<: *link
    profiles: []
    depends_on:
      desk:
        condition: service_healthy

  # Never runs. `up --wait` lets a service exit only if another one waits for that.
  after-link:
    <<: *tool
    deploy: {replicas: 0}
    depends_on:
      first-link:
        condition: service_completed_successfully
    network_mode: none

  backups:
    <<: *server
    entrypoint: >-
      quorate backups run /backups --desk-folder /home/quorate
      --every "${QUORATE_BACKUP_EVERY:-1h}" --keep "${QUORATE_BACKUP_KEEP:-35d}"
    command: []
    healthcheck:
      <<: *health-check
      test: ["CMD", "backup-recent", "/backups"]
      interval: 30s  # each check reads the newest backup
    environment: *off-site
    working_dir: /home/quorate
    mem_limit: 2g
    networks: [access, cluster]
    extra_hosts: ["host.docker.internal:host-gateway"]
    volumes:
      - officers:/home/quorate:ro
      - backups:/backups
      - *acme-root

  caddy:
    <<: *server
    # Compose 1.29 has no conditionals, so the number of slashes in this path chooses the file:
    # deploy/caddy/service.yml for a domain, and deploy/caddy/off/service.yml for none. A URL leads
    # to the second, where `init` refuses it, or to an error that shows the long word.
    extends:
      file: deploy/caddy/off/QUORATE_DOMAIN-is-not-a-domain-name/${QUORATE_DOMAIN:-no/domain}/../../../service.yml
      service: caddy
    entrypoint: ["caddy", "run", "--envfile", "/web/addresses.env"]
    command: ["--config", "/opt/quorate/etc/Caddyfile"]
    mem_limit: 2g  # a meeting of 5,000 phones takes 1.3 GB
    healthcheck:
      <<: *health-check
      test: ["CMD", "http-ready", "80", "308"]  # the redirect to HTTPS, which needs no certificate
    environment:
      <<: *settings
      XDG_DATA_HOME: /certificates
      XDG_CONFIG_HOME: /tmp
    networks:
      access:
        aliases: ["${QUORATE_DOMAIN:-caddy}"]  # the desk reaches the site without leaving the machine
      proxy:
    dns_search: ["."]  # the name of a stopped web server must not lead to another machine
    extra_hosts: ["host.docker.internal:host-gateway"]
    volumes:
      - certificates:/certificates
      - web:/web:ro
      - *acme-root

  # `docker compose run --rm cli vote ...`: voters' keys and the officers' certificates are in its volume.
  cli:
    <<: *tool
    image: *newest-image
    profiles: [cli]
    entrypoint: ["quorate"]
    command: ["--help"]
    tmpfs: ["/tmp:size=256m"]
    mem_limit: 1g  # for importing a large list, or counting
    working_dir: /home/quorate
    networks: [cluster]
    volumes: ["officers:/home/quorate", "organisation:/home/quorate/public"]

networks:
  access:  # to the internet. Docker routes through a container's first network in alphabetical order
  cluster:  # without masquerading, so the containers cannot reach other networks
    driver: bridge
    driver_opts:  # Podman refuses this: see docs/operations/docker-compose.md
      com.docker.network.bridge.enable_ip_masquerade: "false"
  proxy:  # from Caddy to the web servers
    internal: true

volumes:
  vault:
  officers:
  registrar:
  organisation:
  web:
  backups:
  certificates:
  n1:
  n2:
  n3:
