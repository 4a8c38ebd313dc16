"""Telling the operator which DNS records to make, and waiting for them.

Rule 1: the table has no private address, unless DNS leads there already. With a public CA, a record
that has one does not pass.
Rule 2: an address that is not a server's own passes if the server answers there, as behind NAT.
Rule 3: behind some routers, a server cannot reach its own public address. So on a server without a
public address, one silent address passes with a note. The CA then has the last word.
"""

import itertools
import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from ipaddress import ip_address

from quorate_client import NotDone
from quorate_operations.deploy.machine import (
    PROXY_ADVICE,
    accepts_connection,
    answering,
    private_address_problem,
    resolved_on,
)
from quorate_operations.deploy.name_lookup import (
    addresses_of,
    describe_answers,
    reaches_name_servers,
    resolved_here,
)
from quorate_operations.hostnames import is_loopback, is_private
from quorate_operations.server.gathering import Host

TIMEOUT_S = 2 * 3600
POLL_S = 5
TTL_S = 300
"""Short, so that browsers soon stop trying a dead server whose record was deleted."""
_PORT = 80
_UNKNOWN = "(public address)"

Records = Mapping[str, Sequence[Host]]
"""The servers to which each DNS name may lead, by that name."""


def describe(records: Records) -> Iterator[str]:
    """Yield the records as a table, with notes on any address that only the provider knows."""
    rows = []
    ipv6_notes = []
    for name, hosts in records.items():
        _, _, parent = name.partition(".")
        if records.get(parent) == hosts:  # with a CNAME, later changes touch only the parent
            rows.append((name, "CNAME", f"{parent}."))
            continue
        for host in hosts:
            address = _address_for_table(host)
            rows.append((name, "AAAA" if ":" in address else "A", address))
            ipv6 = host.machine.public_addresses(6)
            if address == _UNKNOWN and ipv6:
                ipv6_notes.append(
                    f"If there is none, give {name} an AAAA record with {ipv6[0]}."
                    " Members then need IPv6."
                )

    name_width = max(len(name) for name, _, _ in rows)
    value_width = max(len(value) for _, _, value in rows)
    for name, kind, value in rows:
        yield f"  {name:<{name_width}}  {kind:<5}  {value:<{value_width}}  TTL {TTL_S}"
    if any(value == _UNKNOWN for _, _, value in rows):
        yield "Find the server's public IPv4 address in your provider's console, or in your router."
        yield "That address must pass the ports 80 and 443 on to the server."
        yield from ipv6_notes


def _address_for_table(host: Host) -> str:
    """Return the address for a server's record: IPv6 only if it has no IPv4 at all (rule 1)."""
    if host.outside_address:
        return host.outside_address
    has_ipv4 = any(":" not in address for address in host.machine.addresses)
    public = host.machine.public_addresses(4 if has_ipv4 else 6)
    return public[0] if public else _UNKNOWN


def wait_for(
    records: Records,
    report: Callable[[str], None],
    *,
    has_public_ca: bool = True,
    is_restore: bool = False,
    pause: Callable[[], None] | None = None,
) -> None:
    """Return once each name leads to its servers, and nowhere else. Raises NotDone.

    If only the resolver can be asked, `pause` first gives the operator time to make the records.
    """
    for line in ("Your domain needs these DNS records:", *describe(records)):
        report(line)
    first_name = next(iter(records))
    if pause and not reaches_name_servers(first_name):
        report(
            "Your domain's name servers do not answer here, so this computer's resolver is asked."
            " It may remember a missing record for an hour."
        )
        pause()

    # A lost server's address is silent too, and must not pass by rule 3.
    former = addresses_of(first_name) if is_restore else []
    check = _Check(records, former, has_public_ca=has_public_ca)
    _poll(check.problems, report, "Make them where you manage your domain. This waits for them.")
    if check.unproven:
        report(
            f"DNS leads to {check.unproven}. This server cannot reach itself there, as is usual"
            " behind a router. The certificate authority will try from outside."
        )
    else:
        report("DNS is ready.")


def wait_for_resolvers(
    records: Records, hosts: Mapping[str, Host], report: Callable[[str], None]
) -> None:
    """Return once this computer and `hosts` resolve the names rightly. Raises NotDone."""

    def problems() -> Iterator[str]:
        for name, owners in records.items():
            # /etc/hosts may give a server's own address, or on that server the loopback.
            right = set(addresses_of(name))
            for owner in owners:
                right.update(owner.machine.addresses)
            views = {node: resolved_on(host.server, name) for node, host in hosts.items()}
            views["this computer"] = resolved_here(name)
            for place, addresses in views.items():
                if not any(address in right or is_loopback(address) for address in addresses):
                    yield f"{place} still remembers an earlier answer for {name}"

    _poll(problems, report, "The servers must learn the new records. That can take an hour.")


def _poll(problems: Callable[[], Iterator[str]], report: Callable[[str], None], intro: str) -> None:
    """Wait until there are no problems, and report each change. Raises NotDone."""
    deadline = time.monotonic() + TIMEOUT_S
    reported = ""
    while problem := "; ".join(problems()):
        if time.monotonic() > deadline:
            raise NotDone(f"{problem}. Correct that, and repeat this command")
        if not reported:
            report(intro)
        if problem != reported:
            report(f"Waiting: {problem}")
            reported = problem
        time.sleep(POLL_S)


class _Check:
    """Compares DNS with the records. `unproven` is the address that last passed by rule 3."""

    def __init__(self, records: Records, former: Collection[str], *, has_public_ca: bool) -> None:
        self._records = records
        self._former = former
        self._has_public_ca = has_public_ca
        self.unproven = ""

    def problems(self) -> Iterator[str]:
        """Yield what is wrong now, with one message for all names that have the same problem."""
        published = {name: _usable_addresses(name) for name in self._records}
        if missing := [name for name in published if not published[name]]:
            yield f"no record yet for {', '.join(missing)} ({describe_answers(missing[0])})"
        if self._has_public_ca and (problem := private_address_problem(published)):
            private = [name for name in published if any(map(is_private, published[name]))]
            yield f"{problem} ({describe_answers(private[0])})"
            return

        self.unproven = self._unprovable_address(published)
        strays = self._strays(published)
        if not strays:
            return
        names = [name for name in published if strays.intersection(published[name])]
        verb = "leads" if len(names) == 1 else "lead"
        yield (
            f"{', '.join(names)} {verb} to {', '.join(sorted(strays))}, where your server does not"
            f" answer ({describe_answers(names[0])}). {PROXY_ADVICE}. {self._advice(strays)}"
        )

    def _strays(self, published: Mapping[str, Sequence[str]]) -> set[str]:
        """Return the addresses that lead to none of their name's servers."""
        strays: set[str] = set()
        for name, hosts in self._records.items():
            passed = {self.unproven}
            for host in hosts:
                passed.update(host.machine.addresses, [host.outside_address])
            for address in set(published[name]) - passed - strays:
                if not any(_answers_at(address, host) for host in hosts):
                    strays.add(address)
        return strays

    def _unprovable_address(self, published: Mapping[str, Sequence[str]]) -> str:
        """Return the address that passes by rule 3, or ""."""
        ipv4: set[str] = set()
        for addresses in published.values():
            ipv4.update(address for address in addresses if ":" not in address)
        if len(ipv4) != 1:
            return ""
        [address] = ipv4
        if is_private(address) or address in self._former:
            return ""
        host = self._this_server_behind_nat()
        if host is None:
            return ""
        with answering(host.server, host.machine, [_PORT]):
            return "" if accepts_connection(address, _PORT) else address

    def _this_server_behind_nat(self) -> Host | None:
        """Return the records' only server, if it is this machine and its address is unknown."""
        host, *_ = next(iter(self._records.values()))
        is_alone = all(list(hosts) == [host] for hosts in self._records.values())
        if is_alone and _is_behind_nat(host) and not host.server.options:
            return host
        return None

    def _advice(self, strays: Collection[str]) -> str:
        advice = "Otherwise correct or remove the record"
        hosts = itertools.chain.from_iterable(self._records.values())
        if all(":" in address for address in strays) or not any(map(_is_behind_nat, hosts)):
            return advice
        advice += ". If it is right, open port 80"
        if self._this_server_behind_nat() and set(strays) == set(self._former):
            advice += ". If this server has taken over that address, add --set check_dns=false"
        return advice


def _usable_addresses(name: str) -> list[str]:
    """Return a name's addresses, without those that a machine makes up for its own host name."""
    return [
        address
        for address in addresses_of(name)
        if not is_loopback(address) and not ip_address(address).is_link_local
    ]


def _is_behind_nat(host: Host) -> bool:
    """Return whether a server has no public IPv4 address that is known here."""
    return not host.outside_address and not host.machine.public_addresses(4)


def _answers_at(address: str, host: Host) -> bool:
    """Return whether a server answers on port 80 of an address that is not its own (rule 2)."""
    # On a free port the server sends a token. A busy one can only be checked for accepting a
    # connection, which any stranger's web server would do too.
    is_unprovable = _PORT in host.machine.busy_ports and not _is_behind_nat(host)
    if ":" in address or is_unprovable:
        return False
    with answering(host.server, host.machine, [_PORT]) as leads_there:
        return leads_there(address, _PORT)
