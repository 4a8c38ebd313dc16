"""The tables of the whole voter: what one costs, and the goals as ratios within each round."""

import statistics
from collections.abc import Mapping, Sequence
from typing import Any

from beside_etcd.tables import median_and_range, table
from beside_etcd.voters import FEW, GOALS, HTTP, HTTPS, MANY, PLAIN, SCRIPTS, VISITS

Rounds = Sequence[Mapping[str, Any]]
MAX_ETCD_WRITES = {(PLAIN, HTTP): 13, **GOALS}
MAX_CROWD_RATIO = 1.1


def _of(rounds: Rounds, what: str, over: str, at_once: int) -> Rounds:
    return [each for each in rounds if _load(each) == (what, over, at_once)]


def _load(one: Mapping[str, Any]) -> tuple[str, str, int]:
    return one["what"], one["over"], one["at_once"]


def _cpu_ms(one: Mapping[str, Any]) -> float:
    return float(sum(one["cpu_ms"].values()))


def _in_etcd_writes(rounds: Rounds) -> str:
    ratios = [_cpu_ms(one) / one["etcd_cpu_ms"] for one in rounds if one["etcd_cpu_ms"]]
    return median_and_range(ratios, 1) if ratios else "no etcd"


def _by_process(rounds: Rounds, kind: str) -> str:
    """Return each process's median, the busiest first: the leader differs between rounds."""
    ranked = [
        sorted((ms for name, ms in one["cpu_ms"].items() if name.startswith(kind)), reverse=True)
        for one in rounds
    ]
    return " + ".join(f"{statistics.median(each):.2f}" for each in zip(*ranked, strict=True))


def goal_rows(rounds: Rounds) -> list[list[str]]:
    """Return rows of the goals' table: what, measured, goal."""
    rows = [
        [
            f"CPU for a whole voter ({what}) by {over}, {FEW} at once, in etcd writes",
            _in_etcd_writes(_of(rounds, what, over, FEW)),
            f"{limit} or less",
        ]
        for (what, over), limit in MAX_ETCD_WRITES.items()
    ]
    for what in VISITS:
        pairs = list(zip(*(_of(rounds, what, HTTPS, each) for each in (FEW, MANY)), strict=True))
        ratios = [_cpu_ms(many) / _cpu_ms(few) for few, many in pairs]
        refused = sum(few["refused"] + many["refused"] for few, many in pairs)
        rows.append(
            [
                f"CPU for a voter ({what}) at {MANY:,} at once, over that at {FEW}",
                f"{median_and_range(ratios)}; {refused or 'none'} refused",
                f"{MAX_CROWD_RATIO}; none refused",
            ]
        )
    return rows


def voters_table(rounds: Rounds) -> str:
    """Return the table of all loads."""
    rows = list[list[str]]()
    for what, over, at_once in dict.fromkeys(map(_load, rounds)):
        each = _of(rounds, what, over, at_once)
        rows.append(
            [
                what,
                over,
                f"{at_once:,}",
                f"{each[0]['requests']:.0f}",
                median_and_range([one["per_s"] for one in each], 0),
                f"{statistics.median(one['p50_s'] for one in each):.2f}",
                median_and_range([_cpu_ms(one) for one in each]),
                *(_by_process(each, kind) for kind in ("node", "web", "caddy")),
                _in_etcd_writes(each),
                f"{max(one['web_mib'] for one in each):.0f}",
            ]
        )
    columns = [
        "a whole voter",
        "over",
        "at once",
        "requests",
        "voters a second",
        "p50 s",
        "server CPU ms",
        "of it nodes",
        "of it web servers",
        "of it Caddy",
        "in etcd writes",
        "MiB a web server",
    ]
    writes = [one["etcd_cpu_ms"] for one in _of(rounds, SCRIPTS, HTTP, FEW) if one["etcd_cpu_ms"]]
    note = f"\nAn etcd write, {FEW} at once: {median_and_range(writes)} ms.\n" if writes else ""
    return table(columns, rows) + note
