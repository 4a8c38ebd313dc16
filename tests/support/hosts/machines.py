"""Test machines made of Linux namespaces, each with its own files, network, processes and systemd.

A machine's files are the host's, under an overlay in memory. So its changes are invisible outside,
and gone at the end. The machines are connected only by a switch. The operator's computer, called
the desk here, is on that switch too, and can also reach the internet.
"""

import ctypes
import os
import secrets
import shutil
import subprocess
import tempfile
from collections.abc import Generator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path

from support.nodes.cluster import eventually

SYSTEMD = Path("/lib/systemd/systemd")
CGROUPS = Path("/sys/fs/cgroup")
TOOLS = ("ip", "mount", "nsenter", "setpriv", "ssh", "sshd", "systemctl", "unshare")
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
NETWORK = "10.0.0.{}/24"
CLONE_NEWNET = 0x40000000
FOR_PACKAGES = ("PIP_", "UV_")  # variables that say where packages come from

# $0 is an empty folder, in a mount namespace of its own. $1 may be an earlier layer.
FILES = """\
set -e
mount --make-rprivate /
mount -t tmpfs layer "$0"
cd "$0"
mkdir upper work root
[ -z "$1" ] || cp -a "$1/." upper
mount -t overlay overlay -o lowerdir=/,upperdir=upper,workdir=work root
cd root
mount -t proc proc proc
mount --rbind /dev dev
mount -t tmpfs shm dev/shm
mount -t tmpfs run run
"""
# sleep reaps no orphans, unless it ignores SIGCHLD.
SIT = f"{FILES}exec env --ignore-signal=CHLD chroot . /bin/sleep infinity"
BOOT = f"""\
{FILES}
mount -t sysfs sysfs sys
if [ -e {CGROUPS}/cgroup.procs ]; then
    mount -t cgroup2 cgroup2 .{CGROUPS}
else
    mount -t tmpfs cgroups .{CGROUPS}
    mkdir .{CGROUPS}/systemd
    mount -t cgroup -o none,name=systemd cgroup .{CGROUPS}/systemd
fi
[ -n "$1" ] || rm -r etc/systemd/system
mkdir -p etc/systemd/system
# The first boot would rebuild caches and scan hardware, which takes seconds.
find lib/systemd/system/{{sysinit,sockets}}.target.wants -type l ! -name '*journald*' -delete
printf '[Unit]\\nDefaultDependencies=no\\n' >etc/systemd/system/default.target
exec env -i container=test PATH={PATH} chroot . {SYSTEMD} --show-status=0
"""

# The machine gets a host key of its own. It has no logind, for which PAM would wait.
SSHD = """\
rm -rf .ssh /etc/ssh/ssh_host_*
install -d -m 0700 .ssh
echo "$KEY" >.ssh/authorized_keys
ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
printf 'UsePAM no\\nHostKey /etc/ssh/ssh_host_ed25519_key\\n' >/etc/ssh/sshd_config.d/00-test.conf
usermod --password '*' root
systemctl start ssh
"""


def why_not() -> str:
    """Return why machines cannot be made here, or "" if they can."""
    if os.geteuid() != 0:
        return "needs root"
    if missing := [tool for tool in TOOLS if shutil.which(tool, path=PATH) is None]:
        return f"needs {missing[0]}"
    if not SYSTEMD.exists() or not _hierarchies():
        return "needs systemd and its control groups"
    with tempfile.TemporaryDirectory() as folder:
        command = ["unshare", "--mount", "bash", "-c", FILES, folder]
        process = subprocess.run(command, check=False, capture_output=True, text=True)
    return f"no namespaces: {process.stderr.strip()}" if process.returncode else ""


class Place:
    """A machine, known by its first process. Scripts run in that process's namespaces."""

    def __init__(self, pid: int, *namespaces: str) -> None:
        self.pid = pid
        self._namespaces = namespaces
        self.files = Path(f"/proc/{pid}/root")

    def run(self, script: str, *, internet: bool = False, **variables: str) -> str:
        """Run a script as root in /root, and return its output. A failing line fails the test."""
        namespaces = list(self._namespaces)
        if internet and "--net" in namespaces:
            namespaces.remove("--net")
        enter = ["nsenter", f"--target={self.pid}", "--root", "--wdns=/root", *namespaces]
        package_sources = {
            name: value for name, value in os.environ.items() if name.startswith(FOR_PACKAGES)
        }
        process = subprocess.run(
            [*enter, "bash", "-exc", script],
            check=False,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            env={
                "PATH": PATH,
                "HOME": "/root",
                "TERM": "dumb",
                "LANG": "C.UTF-8",
                **package_sources,
                **variables,
            },
        )
        assert process.returncode == 0, process.stdout
        return process.stdout

    def output(self, script: str) -> str:
        """Run a script, and return what it printed, without the trace of its commands."""
        return self.run(f"{{ set +x; }} 2>/dev/null\n{script}").strip()

    @contextmanager
    def networking(self) -> Generator[None]:
        """Move this thread, and those that it starts, into the machine's network for the block."""
        with Path("/proc/thread-self/ns/net").open("rb") as host_network:
            with Path(f"/proc/{self.pid}/ns/net").open("rb") as machine_network:
                _enter_network(machine_network.fileno())
            try:
                yield
            finally:
                _enter_network(host_network.fileno())


def _enter_network(descriptor: int) -> None:
    assert ctypes.CDLL(None).setns(descriptor, CLONE_NEWNET) == 0


class Network:
    """A desk at a switch, and the machines that are connected to it.

    They get the addresses 10.0.0.1, 10.0.0.2, ... The desk has 10.0.0.254, and logs in to each
    machine as root over SSH.
    """

    def __init__(self, switch: str, stack: ExitStack) -> None:
        self._switch = switch
        self._stack = stack
        self._power: dict[str, ExitStack] = {}
        self._names: dict[str, list[str]] = {}
        self.machines: dict[str, Place] = {}
        self.addresses: dict[str, str] = {}
        self.desk = stack.enter_context(_desk(switch))
        self.desk.run(
            "rm -rf .ssh; mkdir -m 0700 .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519"
        )

    def add(self, name: str) -> Place:
        """Boot a bare machine, which the desk and all machines can reach by this name."""
        machine = self._boot(name, len(self.addresses) + 1)
        machine.run(SSHD, KEY=(self.desk.files / "root/.ssh/id_ed25519.pub").read_text())
        return machine

    def reboot(self, name: str) -> None:
        """Cut a machine's power, and boot it from its disk. The enabled units start."""
        number = int(self.addresses[name].rpartition(".")[2])
        pid = self.machines[name].pid
        # The parent is `unshare`. Its command line names the folder with the machine's overlay,
        # and the open descriptor keeps that overlay alive after the power is cut.
        outside = Path("/proc", Path(f"/proc/{pid}/stat").read_text().split()[3])
        folder = (outside / "cmdline").read_text().split("\0")[-3]
        layer = os.open(f"{outside}/root{folder}/upper", os.O_RDONLY)
        _do("ip", "-n", self._switch, "link", "delete", f"port{number}")
        self._power.pop(name).close()
        machine = self._boot(name, number, f"/proc/{os.getpid()}/fd/{layer}")
        os.close(layer)
        enabled = "$(basename -a /etc/systemd/system/{multi-user,timers}.target.wants/*)"
        machine.run(f"systemctl start --no-block ssh {enabled}")

    def _boot(self, name: str, number: int, layer: str = "") -> Place:
        self._power[name] = self._stack.enter_context(ExitStack())
        machine = self._power[name].enter_context(_machine(f"{self._switch}-{name}", layer))
        _plug_in(self._switch, f"port{number}", machine, NETWORK.format(number))
        eventually(partial(_boots, machine), f"{name} has booted")
        self.machines[name] = machine
        self.addresses[name] = NETWORK.format(number).partition("/")[0]
        self.point(name, self.addresses[name])
        return machine

    def destroy(self, name: str) -> None:
        """Cut a machine's power, and lose its disk. Its connections and address go silent."""
        port = f"port{self.addresses[name].rpartition('.')[2]}"
        _do("ip", "-n", self._switch, "link", "set", port, "nomaster")
        del self.machines[name]
        self._power.pop(name).close()

    def point(self, name: str, *addresses: str) -> None:
        """Let the desk and all machines find a name at these addresses."""
        self._names[name] = list(addresses)
        hosts = "127.0.0.1 localhost\n"
        for host, host_addresses in self._names.items():
            for address in host_addresses:
                hosts += f"{address} {host}\n"
        for place in (self.desk, *self.machines.values()):
            new_file = place.files / "etc/hosts.new"
            new_file.write_text(hosts)
            new_file.replace(place.files / "etc/hosts")


@contextmanager
def network() -> Generator[Network]:
    """Yield a network that has only its desk. Everything on it ends with the block."""
    switch = f"qh-{secrets.token_hex(4)}"
    with ExitStack() as stack:
        _do("ip", "netns", "add", switch)
        stack.callback(_do, "ip", "netns", "delete", switch)
        bridge = ["bridge", "address", "02:00:00:00:00:fe", "type", "bridge"]
        _do("ip", "-n", switch, "link", "add", *bridge)
        _do("ip", "-n", switch, "address", "add", NETWORK.format(254), "dev", "bridge")
        _do("ip", "-n", switch, "link", "set", "bridge", "up")
        yield Network(switch, stack)


@contextmanager
def _desk(switch: str) -> Generator[Place]:
    """Start the desk. It has a pid namespace too, so its background processes end with it."""
    namespace_options = ["unshare", "--mount", "--pid", "--fork", "--kill-child"]
    with _started(["ip", "netns", "exec", switch, *namespace_options], SIT) as outside:
        desk = Place(_first_process(outside, "sleep"), "--mount", "--net", "--pid")
        desk.run("ip link set lo up")  # otherwise gRPC disables IPv6
        yield desk


@contextmanager
def _machine(name: str, layer: str) -> Generator[Place]:
    groups = [place / name for place in _hierarchies()]
    namespace_options = ["--cgroup", "--ipc", "--mount", "--net", "--pid", "--uts"]
    for group in groups:
        group.mkdir()
    try:
        with _started(
            ["unshare", *namespace_options, "--fork", "--kill-child"], BOOT, *groups, layer=layer
        ) as outside:
            yield Place(_first_process(outside, "systemd"), *namespace_options)
    finally:
        for group in groups:
            eventually(partial(_removed, group), f"{name} has ended")


@contextmanager
def _started(
    namespace_options: list[str], script: str, *groups: Path, layer: str = ""
) -> Generator[int]:
    """Yield the pid of a script that runs in namespaces of its own, and in control groups."""
    join = "".join(f"echo $$ >{group}/cgroup.procs; " for group in groups)
    with tempfile.TemporaryDirectory() as folder:
        command = [
            "setpriv",
            "--pdeathsig=KILL",
            *namespace_options,
            "bash",
            "-c",
            script,
            folder,
            layer,
        ]
        process = subprocess.Popen(["bash", "-c", f'{join}exec "$@"', "bash", *command])
        try:
            yield process.pid
        finally:
            process.kill()
            process.wait()


def _first_process(outside: int, program: str) -> int:
    """Wait until `unshare` has started that program, and return its pid."""
    children = Path(f"/proc/{outside}/task/{outside}/children")
    eventually(lambda: _program(outside) == "unshare", "it has its namespaces")
    first = eventually(lambda: int(children.read_text() or 0) or None, "it begins")
    eventually(lambda: _program(first) == program, f"{program} has its files")
    return first


def _plug_in(switch: str, port: str, machine: Place, address: str) -> None:
    # With no hardware address of its own, udev (where it is installed) gives all machines the same.
    hardware_address = f"02:00:00:00:00:{int(port.removeprefix('port')):02x}"
    ends = [
        "type",
        "veth",
        "peer",
        "name",
        "eth0",
        "address",
        hardware_address,
        "netns",
        str(machine.pid),
    ]
    _do("ip", "-n", switch, "link", "add", port, *ends)
    _do("ip", "-n", switch, "link", "set", port, "master", "bridge", "up")
    machine.run(f"ip link set lo up; ip link set eth0 up; ip address add {address} dev eth0")


def _boots(machine: Place) -> bool:
    """Return whether systemd has finished booting."""
    return machine.run("systemctl is-system-running || true").strip().endswith("running")


def _program(pid: int) -> str:
    try:
        return Path(f"/proc/{pid}/comm").read_text().strip()
    except OSError:
        return ""


def _hierarchies() -> list[Path]:
    """Return the cgroup hierarchies. A machine needs its own group in each, or shares units."""
    places = (CGROUPS, CGROUPS / "systemd", CGROUPS / "unified")
    return [place for place in places if (place / "cgroup.procs").exists()]


def _removed(group: Path) -> bool:
    """Remove a control group and those in it; False while a process is in one."""
    try:
        for inner, _, _ in os.walk(group, topdown=False):
            Path(inner).rmdir()
    except OSError:
        return False
    return True


def _do(*command: str) -> None:
    subprocess.run(command, check=True)
