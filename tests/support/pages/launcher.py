#!/usr/bin/env -S python3 -IS
"""Start the Chromium in $TEST_BROWSER in a way that Playwright's options cannot express.

Whenever an interface gains or loses an address, Chromium fails the requests that are connecting
(ERR_NETWORK_CHANGED), even on loopback. Other tests start containers at the same time, and each
container has an interface. Chromium has no switch for this, but it assumes a steady network if it
cannot open a netlink socket. A seccomp filter refuses it that: see seccomp(2).

Chromium also heeds only the last `--disable-features`, so ours is joined with Playwright's.
"""

import ctypes
import errno
import os
import socket
import struct
import sys

SOCKET_CALLS = {"x86_64": 41, "aarch64": 198}
PR_SET_SECCOMP = 22
PR_SET_NO_NEW_PRIVS = 38
SECCOMP_MODE_FILTER = 2
# Opcodes of classic BPF.
LOAD = 0x20
SKIP_UNLESS = 0x15
RETURN = 0x06
# Offsets in `seccomp_data`.
CALL = 0
FIRST_ARGUMENT = 16
# A filter's return values.
ALLOW = 0x7FFF0000
FAIL = 0x00050000


def refuse_netlink(socket_call: int) -> None:
    """Make `socket(AF_NETLINK, ...)` fail in this process and its children, if Linux allows it."""
    steps = [
        (LOAD, 0, 0, CALL),
        (SKIP_UNLESS, 0, 3, socket_call),
        (LOAD, 0, 0, FIRST_ARGUMENT),
        (SKIP_UNLESS, 0, 1, socket.AF_NETLINK),
        (RETURN, 0, 0, FAIL | errno.EAFNOSUPPORT),
        (RETURN, 0, 0, ALLOW),
    ]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    prctl = ctypes.CDLL(None).prctl
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
    prctl(
        PR_SET_SECCOMP, SECCOMP_MODE_FILTER, struct.pack("HP", len(steps), ctypes.addressof(code))
    )


def join_features(arguments: list[str]) -> list[str]:
    """Return the arguments with a last `--disable-features` that has the features of all."""
    flag = "--disable-features="
    lists = [argument.removeprefix(flag) for argument in arguments if argument.startswith(flag)]
    return [*arguments, flag + ",".join(lists)]


if __name__ == "__main__":
    if sys.platform == "linux" and os.uname().machine in SOCKET_CALLS:
        refuse_netlink(SOCKET_CALLS[os.uname().machine])
    browser = os.environ["TEST_BROWSER"]
    os.execv(browser, [browser, *join_features(sys.argv[1:])])  # noqa: S606
