"""An election with an electorate: its definition, its changes, its own log, and the terms."""

from collections import Counter
from typing import Any

from support.second_reader import meeting
from support.second_reader.basis import b64, jcs, must, parse, raw, sha

KINDS = ["member", "own-keys"]


def id_of(d: Any) -> bytes:
    return raw(d["meeting"]["entitled"]["meeting"] if "meeting" in d else d["election"])


def check_definition(d: Any) -> None:
    must(d["codes"] in ("election", "lasting") and d.get("officers_see_voters", True), "settings")
    must(d["latecomers"] <= (0 if "meeting" in d else 100_000), "latecomers")
    must(d.get("paper", 0) <= 90 * 86_400, "paper")
    is_flat = [each["weight"] for each in d["classes"]] == [1]
    must(is_flat or "meeting" in d or meeting.uses_weights(d), "weights that nothing uses")


def check_changes(d: Any, changes: list[tuple[Any, bool]]) -> None:
    """Each change comes with whether it is after `D.electorate`."""
    kinds = {act["number"]: act["group"] for act, _ in changes if act["act"] == "add"}
    others = ["guest", "quorate-card:" + id_of(d).hex()] if "meeting" in d else []
    must(set(kinds.values()) <= {*KINDS, *others}, "a kind")
    for act, _ in changes:
        kind = kinds[act["number"]]
        must(act.get("group", kind) == kind, "a change of kind")
        must(act["act"] != "reissue" or kind != "own-keys", "own keys are replaced")
    if "meeting" in d:
        return
    first = [act for act, late in changes if not late]
    numbers = [act["number"] for act in first]
    must(all(act["act"] == "add" for act in first) and numbers == sorted(numbers), "the order")
    weights = [act["weight"] for act, late in changes if late and act["act"] == "add"]
    must(len(weights) <= d["latecomers"], "too many latecomers")
    must(set(weights) <= {each["weight"] for each in d["classes"]}, "a latecomer's weight")


def check_log(d: Any, e: bytes, rows: list[Any], files: dict[str, bytes]) -> None:
    is_own = [row["object"].get("election") == b64(e) for row in rows]
    start = is_own.index(True)
    must(rows[start]["what"] == "announce" and all(is_own[start:]), "a foreign row")
    must(not {row["what"] for row in rows} & {"freeze", "thaw"}, "a freeze")
    must("meeting" in d or start == 0, "a row before the announcement")
    last = ""
    for row in rows[:start]:
        what = row["what"]
        said = row["object"]
        must(row["signature"], "an unsigned row before the announcement")
        if what == "meeting":
            must(said["replaces"] == last and said["terms"], "the chain of terms")
            last = said["terms"]
        else:
            must(what in ("meeting-open", "meeting-proxy", "meeting-revoke"), "a foreign row")
            must(said["meeting"] == b64(id_of(d)), "another meeting")
            must(what != "meeting-open" or said["vote"] == d["title"], "another vote")
    if "meeting" in d:
        must(last == b64(sha(files["terms.json"])), "other terms")
        check_terms(d, parse(files["terms.json"]))


def check_terms(d: Any, terms: Any) -> None:
    charter = {name: d[name] for name in ("ca", "cluster", "nodes", "trustees")}
    charter |= {"chair": d["meeting"]["chair"], "meeting": b64(id_of(d)), "version": 1}
    must(jcs(terms["charter"]) == jcs(charter) and terms["id"] == b64(id_of(d)), "whose terms")
    must(terms["groups"] == d["groups"] and terms.get("codes", "lasting") == d["codes"], "terms")
    must(terms.get("audience") == ("members" if "audience" in d else None), "the audience")
    must(terms.get("officers_see_voters") is d.get("officers_see_voters"), "who sees voters")
    must(terms.get("paper") is (True if "paper" in d else None), "paper in the terms")
    must(d.get("weight_unit") in (None, terms.get("weight_unit")), "the unit in the terms")
    limit = terms.get("max_proxies", 0)
    held = Counter(holder for _, holder, _ in d["meeting"]["entitled"]["proxies"])
    must(type(limit) is int and max(held.values(), default=0) <= limit <= 100, "too many proxies")
