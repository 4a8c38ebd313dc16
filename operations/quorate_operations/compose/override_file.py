"""Override files, which extend the three nodes of docker-compose.yml.

Rule 1: the same arguments give the same text, so the file can be committed.
Rule 2: `NODE_TEMPLATE` and `node_service` repeat docker-compose.yml word for word.
"""

from collections.abc import Iterator

from quorate_client import LocalError
from quorate_operations.provision.plan import CLIENT_PORT, MAX_NODES, OFFICER_PORT

BASE_NODES = 3
"""The number of nodes in docker-compose.yml."""
# The ports that n1 publishes on the host. Each further node has the next ones.
FIRST_HOST_PORT = 7401
FIRST_OFFICER_HOST_PORT = 7501

NODE_TEMPLATE = """\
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
"""


def init_service(nodes: int) -> str:
    """Return the settings of the init service that depend on the number of nodes."""
    volumes = "".join(f"      - n{number}:/nodes/n{number}\n" for number in range(1, nodes + 1))
    return (
        f'    entrypoint: ["quorate", "compose", "init", "--nodes", "{nodes}"]\n'
        "    volumes:\n"
        "      - vault:/vault\n"
        "      - officers:/officers\n"
        "      - web:/web\n"
        f"{volumes}"
    )


def _vault_services(nodes: int) -> str:
    """Return the services that mount every node's volume."""
    mounts = ", ".join(f'"n{number}:/nodes/n{number}"' for number in range(1, nodes + 1))
    restore = f"quorate compose init --nodes {nodes} --restore off-site --key -"
    return (
        f"  init:\n{init_service(nodes)}"
        f"  renew:\n    volumes: [{mounts}]\n"
        f"  restore:\n    entrypoint: {restore}\n    volumes: [{mounts}]\n"
    )


def node_service(number: int, *, officers: bool = False) -> str:
    """Return one node's service. `officers` also publishes its officer port."""
    name = f"n{number}"
    ports = _port_line(name, "PORT", FIRST_HOST_PORT + number - 1, CLIENT_PORT)
    if officers:
        ports += _officer_port_line(number)
    return (
        f"  {name}:\n"
        "    <<: *node\n"
        f"    hostname: {name}\n"
        f'    volumes: ["{name}:/var/lib/quorate"]\n'
        "    ports:\n"
        f"{ports}"
    )


def override(nodes: int, *, officers: bool = False) -> str:
    """Return the override file for a cluster of `nodes` nodes. Raises LocalError.

    `officers` also publishes the officer ports, on 127.0.0.1 like the client ports.
    """
    minimum = BASE_NODES if officers else BASE_NODES + 1
    if not minimum <= nodes <= MAX_NODES:
        raise LocalError(
            f"docker-compose.yml has {BASE_NODES} nodes, and a cluster at most {MAX_NODES}: "
            f"give {minimum} to {MAX_NODES}, not {nodes}"
        )
    return "".join(_sections(nodes, officers=officers))


def _sections(nodes: int, *, officers: bool) -> Iterator[str]:
    """Yield the parts of the override file, in order."""
    flags = f" --nodes {nodes}"
    if officers:
        flags += " --officers"
    added_nodes = range(BASE_NODES + 1, nodes + 1)
    yield f"# Made by `quorate compose{flags}`, for a new cluster. Regenerate it; do not edit.\n"
    if added_nodes:
        yield f"{NODE_TEMPLATE}\n"
    yield "services:\n"
    if added_nodes:
        yield _vault_services(nodes)
    if officers:
        for number in range(1, BASE_NODES + 1):
            yield f"  n{number}:\n    ports:\n{_officer_port_line(number)}"
    for number in added_nodes:
        yield node_service(number, officers=officers)
    if added_nodes:
        yield "\nvolumes:\n"
    for number in added_nodes:
        yield f"  n{number}:\n"


def _officer_port_line(number: int) -> str:
    port = FIRST_OFFICER_HOST_PORT + number - 1
    return _port_line(f"n{number}", "OFFICER_PORT", port, OFFICER_PORT)


def _port_line(name: str, variable: str, published: int, container_port: int) -> str:
    """Return an entry of `ports`. A variable such as QUORATE_N4_PORT overrides `published`."""
    host_port = f"${{QUORATE_{name.upper()}_{variable}:-{published}}}"
    return f'      - "127.0.0.1:{host_port}:{container_port}"\n'
