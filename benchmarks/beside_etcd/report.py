"""Writes the tables and plots of a run: report.md, *.png, report.html."""

import html
import statistics
from base64 import b64encode
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from beside_etcd import casting
from beside_etcd.plots import bars, lines
from beside_etcd.start_up import IMPORT, VERSION
from beside_etcd.tables import median_and_range, table
from beside_etcd.voters_report import goal_rows, voters_table

Found = Mapping[str, Any]
_CASTING_GOALS = (
    (
        "nodes' CPU for 64 concurrent casts of one `AsyncClient`, over etcd's",
        casting.CLIENT,
        "server_cpu_ms",
        "0.8 or less",
    ),
    ("rate of 64 concurrent unary casts, over etcd's", casting.PLAIN, "per_s", "0.7 or more"),
)


def write_report(found: Found, folder: Path) -> None:
    """Write all of it into a folder."""
    parts = [f"{found['machine']}: `{found['command']}`; medians (range)\n"]
    pictures = dict[str, bytes]()
    if goals := _goals(found):
        parts.append(table(["goal", "measured", "wanted"], goals))
    if "voters" in found:
        parts.append(voters_table(found["voters"]))
    if "casting" in found:
        parts.append(_casting(found["casting"]))
        parts.append(_sealing(found["casting"]))
        pictures["ballots"] = lines(_rates(found["casting"]))
    if "idle" in found:
        idle = ", ".join(f"{name} {percent:.1f} %" for name, percent in found["idle"].items())
        parts.append(f"Idle, of a core for each server: {idle}.\n")
    if "deaths" in found:
        parts.append(_deaths(found["deaths"]))
        pictures["deaths"] = bars(found["deaths"], "seconds until the first ballot counts")
    if "restarts" in found:
        parts.append(_restarts(found["restarts"]))
    if sizes := [*found.get("sizes", ()), *found.get("sealed-size", ())]:
        parts.append(_sizes(sizes))
    text = "\n".join(parts)
    (folder / "report.md").write_text(text)
    for name, picture in pictures.items():
        (folder / f"{name}.png").write_bytes(picture)
    (folder / "report.html").write_text(_page(text, pictures))


def _goals(found: Found) -> list[list[str]]:
    """Return the rows of the goals' table, for the parts that were measured."""
    rows = goal_rows(found["voters"]) if "voters" in found else []
    loads = _by_load(found.get("casting", ()))
    for what, load, figure, goal in _CASTING_GOALS:
        pairs = zip(loads.get((load, 64), ()), loads.get((casting.ETCD, 64), ()), strict=False)
        if ratios := [mine[figure] / theirs[figure] for mine, theirs in pairs]:
            rows.append([what, median_and_range(ratios), goal])
    if ratios := [each[VERSION] / each[IMPORT] for each in found.get("start-up", ())]:
        rows.append([f"`{VERSION}`, over `{IMPORT}`", median_and_range(ratios), "1.5 or less"])
    return rows


def _by_load(rounds: Sequence[Mapping[str, Any]]) -> dict[tuple[str, int], list[Mapping[str, Any]]]:
    found = dict[tuple[str, int], list[Mapping[str, Any]]]()
    for each in rounds:
        found.setdefault((each["what"], each["outstanding"]), []).append(each)
    return found


def _casting(rounds: Sequence[Mapping[str, Any]]) -> str:
    loads = _by_load(rounds)
    rows = list[list[str]]()
    for (what, outstanding), each in loads.items():
        beside = loads.get(_rival(what, outstanding), [])
        ratios = [
            mine["per_s"] / theirs["per_s"] for mine, theirs in zip(each, beside, strict=False)
        ]
        cpu = [
            mine["server_cpu_ms"] / theirs["server_cpu_ms"]
            for mine, theirs in zip(each, beside, strict=False)
        ]
        rows.append(
            [
                what,
                str(outstanding),
                median_and_range([one["per_s"] for one in each], 0),
                median_and_range([one["p50_ms"] for one in each]),
                median_and_range([one["p99_ms"] for one in each], 1),
                median_and_range([one["server_cpu_ms"] for one in each]),
                f"{statistics.median(one['load_cpu_ms'] for one in each):.3f}",
                median_and_range(ratios) if ratios and what[:4] != "etcd" else "",
                median_and_range(cpu) if cpu and what[:4] != "etcd" else "",
            ]
        )
    columns = [
        "what",
        "outstanding",
        "a second",
        "p50 ms",
        "p99 ms",
        "server CPU ms",
        "load's CPU ms",
        "rate / etcd's",
        "CPU / etcd's",
    ]
    return table(columns, rows)


def _sealing(rounds: Sequence[Mapping[str, Any]]) -> str:
    loads, rows = _by_load(rounds), list[list[str]]()
    for outstanding in casting.SEALED:
        sealed, plain = loads[casting.SEALED_BALLOT, outstanding], loads[casting.PLAIN, outstanding]
        pairs = list(zip(sealed, plain, strict=True))
        more = [one["server_cpu_ms"] - other["server_cpu_ms"] for one, other in pairs]
        longer = [one["p50_ms"] / other["p50_ms"] for one, other in pairs]
        rows.append([str(outstanding), median_and_range(more), median_and_range(longer)])
    return table(["sealed beside plain, outstanding", "server CPU ms more", "p50, times"], rows)


def _rival(what: str, outstanding: int) -> tuple[str, int]:
    """Return the load of etcd that one of Quorate is compared with."""
    if what == casting.QUORATE_100:
        return casting.ETCD_100, outstanding
    return casting.ETCD, outstanding


def _rates(rounds: Sequence[Mapping[str, Any]]) -> dict[str, dict[int, float]]:
    found = dict[str, dict[int, float]]()
    for (what, outstanding), each in _by_load(rounds).items():
        rate = statistics.median(one["per_s"] for one in each)
        found.setdefault(what, {})[outstanding] = rate
    return {what: rates for what, rates in found.items() if len(rates) > 1}


def _deaths(deaths: Mapping[str, Sequence[float]]) -> str:
    rows = [[what, str(len(each)), median_and_range(each)] for what, each in deaths.items()]
    return table(["the leader dies", "times", "s until a ballot counts"], rows)


def _restarts(pauses: Mapping[str, Sequence[float]]) -> str:
    rows = [
        [who, str(len(each)), median_and_range([pause * 1000 for pause in each], 0)]
        for who, each in pauses.items()
    ]
    return table(["who is restarted", "times", "longest pause of a client, ms"], rows)


def _sizes(sizes: Sequence[Mapping[str, float]]) -> str:
    shown: dict[str, Callable[[float], str]] = {
        "voters": str,
        "server_cpu_ms": "{:.2f}".format,
        "resident_mib": "{:,.0f}".format,
        "ready_s": "{:.1f}".format,
    }
    rows = [[show(each[name]) for name, show in shown.items()] for each in sizes]
    columns = [
        "voters, each with a ballot",
        "server CPU ms a ballot",
        "MiB a node",
        "ready after s",
    ]
    return table(columns, rows)


def _page(text: str, pictures: Mapping[str, bytes]) -> str:
    shown = "".join(
        f'<h2>{name}</h2><img alt="{name}" src="data:image/png;base64,{b64encode(png).decode()}">'
        for name, png in pictures.items()
    )
    style = "body{font:16px sans-serif;max-width:70em;margin:2em auto}pre{overflow:auto}"
    return (
        f'<!doctype html><html lang="en"><meta charset="utf-8"><title>Quorate beside etcd</title>'
        f"<style>{style}</style><h1>Quorate beside etcd</h1>{shown}"
        f"<pre>{html.escape(text)}</pre></html>\n"
    )
