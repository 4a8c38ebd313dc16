"""Real servers on loopback for off-site backups: SeaweedFS for S3, and rclone's SFTP and WebDAV."""

import json
import os
import shutil
import socket
import subprocess
from contextlib import suppress
from urllib.parse import quote

import pytest

from quorate_client import LocalError
from quorate_operations.backups.off_site import check_target
from quorate_operations.backups.target import Target
from support.nodes.cluster import eventually, free_ports

USER = "club"
PASSWORD = "s3cr/t+ $#?&:é\"'"  # noqa: S105 - of servers on loopback


class Server:
    """A storage server for `with`. `url` is the off-site setting, and `root` holds its files."""

    def __init__(self, folder, command, port, url, environment=None):
        self.host = "127.0.0.1"
        self.url = url
        self.port = port
        self.root = folder / "files/backups"
        self._folder = folder
        self._command = list(map(str, command))
        self._environment = {"PATH": os.environ["PATH"], "HOME": str(folder), **(environment or {})}
        self.process = None
        (folder / "files").mkdir(parents=True, exist_ok=True)

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stop()

    def start(self):
        with (self._folder / "log").open("a") as log:
            self.process = subprocess.Popen(
                self._command, cwd=self._folder, env=self._environment, stdout=log, stderr=log
            )
        eventually(self._listens, f"{self._command[0]} listens")

    def stop(self):
        self.process.kill()
        self.process.wait()

    def _listens(self):
        assert self.process.poll() is None, (self._folder / "log").read_text()
        with socket.socket() as probe:
            return probe.connect_ex((self.host, self.port)) == 0


class SeaweedServer(Server):
    def start(self):
        """Also wait until it can store a file, which takes it some 15 seconds more."""
        super().start()
        eventually(self._stores, "SeaweedFS stores a file", 120)

    def _stores(self):
        with suppress(LocalError):
            check_target(Target.parse(self.url.replace("/club/", "/ready/")), self._folder)
            return True
        return False


def s3_server(folder):
    _require("rclone", "Debian's package rclone")
    _require("weed", "conda-forge's package seaweedfs")
    first_port = free_ports(8)
    secret = "s3cr/t+Key"  # noqa: S105 - of a server on loopback
    login = {"accessKey": "AKCLUB", "secretKey": secret}
    identity = {"name": USER, "credentials": [login], "actions": ["Admin", "Read", "Write", "List"]}
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "s3.json").write_text(json.dumps({"identities": [identity]}))
    command = [
        "weed",
        "server",
        "-dir=files",
        "-ip=127.0.0.1",
        "-ip.bind=127.0.0.1",
        "-s3",
        "-s3.config=s3.json",
        "-s3.port.iceberg=0",
        "-master.telemetry=false",
        "-master.volumeSizeLimitMB=64",
        "-volume.max=32",
        "-volume.minFreeSpace=0",
        "-master.raftHashicorp",
        "-master.electionTimeout=1s",
    ]
    for index, part in enumerate(("s3", "master", "volume", "filer")):
        port = first_port + 2 * index
        command += [f"-{part}.port={port}", f"-{part}.port.grpc={port + 1}"]
    url = f"s3+http://AKCLUB:{secret}@127.0.0.1:{first_port}/club/backups"
    return SeaweedServer(folder, command, first_port, url)


def sftp_server(folder, *flags, host="127.0.0.1"):
    """Return an SFTP server. Its first start makes its host key, under `folder / ".cache"`."""
    _require("ssh-keyscan", "Debian's package openssh-client")
    return _rclone_server(folder, "sftp", "sftp", flags, host)


def webdav_server(folder, *flags):
    return _rclone_server(folder, "webdav", "webdav+http", flags)


def _rclone_server(folder, protocol, scheme, flags, host="127.0.0.1"):
    _require("rclone", "Debian's package rclone")
    port = free_ports(1)
    command = ("rclone", "serve", protocol, "files", f"--addr={host}:{port}", *flags)
    url = f"{scheme}://{USER}:{quote(PASSWORD, safe='')}@{host}:{port}/backups"
    settings = {"RCLONE_USER": USER, "RCLONE_PASS": PASSWORD, "RCLONE_DIR_CACHE_TIME": "0s"}
    server = Server(folder, command, port, url, settings)
    server.host = host
    return server


def _require(program, package):
    if shutil.which(program) is None:
        pytest.skip(f"needs {package}")
