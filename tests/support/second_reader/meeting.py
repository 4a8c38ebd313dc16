"""A meeting's vote: its entitled set, against the definition, the roll and the log."""

from collections import Counter
from typing import Any

from support.second_reader.basis import b64, jcs, must, raw, sha, signed, tag


def ballots(meeting: Any) -> dict[int, int]:
    """Return the weight of every ballot that may be cast, by the number that casts it."""
    entitled = meeting["entitled"]
    weights = {} if meeting.get("by_heads") else dict(entitled["weights"])
    return {number: weights.get(member, 1) for number, member in _casters(entitled).items()}


def _casters(entitled: Any) -> dict[int, int]:
    out = set(entitled["excluded"])
    own = {member: member for member in entitled["present"] if member not in out}
    return own | {
        card: member for member, holder, card in entitled["proxies"] if not {member, holder} & out
    }


def uses_weights(d: Any) -> bool:
    quorums = [question.get("quorum", {}) for question in d["questions"]]
    by_weight = any("by" in quorum and "counts" not in quorum for quorum in quorums)
    return by_weight or any(question.get("weighted", True) for question in d["questions"])


def check_definition(d: Any) -> None:
    meeting = d["meeting"]
    entitled = d["meeting"]["entitled"]
    present = entitled["present"]
    proxies = entitled["proxies"]
    must(entitled["version"] == 1 and meeting.get("by_heads", True), "a version, by_heads")
    represented = [member for member, _, _ in proxies]
    weighed = [member for member, _ in entitled["weights"]]
    guests = entitled.get("guests", [])
    holders = {holder for _, holder, _ in proxies}
    must("guests" not in entitled or (guests and "codes" in d), "guests")
    for numbers in (present, guests, represented, weighed, entitled["excluded"]):
        must(numbers == sorted(set(numbers)), "the order of numbers")
    named = present + guests + represented + [card for _, _, card in proxies]
    must(len(set(named)) == len(named), "a member and their card")
    must(holders - set(present) == set(guests), "an absent holder, or an idle guest")
    held = Counter(ballots(meeting).values())
    must(held == {of["weight"]: of["holders"] for of in d["classes"]}, "the classes")
    must(not (meeting.get("by_heads") and uses_weights(d)), "weights in a vote by heads")
    must(d["small"] == "withhold" or uses_weights(d), "few ballots opened without weights")
    must(not d.get("late_roll") and d["min_cast"] >= 3, "a meeting's rule")
    keys = [trustee["signing_key"] for trustee in d["trustees"]]
    must(len(keys) <= 3 and ("key_holder" in d) == (keys == [meeting["chair"]]), "the tellers")


def check_chair(d: Any) -> None:
    unsigned = {name: value for name, value in d["meeting"].items() if name != "signature"}
    message = tag("meeting-vote") + sha(tag("election") + jcs(d | {"meeting": unsigned}))
    must(signed(raw(unsigned["chair"]), message, raw(d["meeting"]["signature"])), "the chair")


def check_roll(d: Any, groups: list[str], people: dict[int, Any]) -> None:
    entitled = d["meeting"]["entitled"]
    there = {number: who for number, who in people.items() if not who["gone"]}
    members = {n: who["weight"] for n, who in there.items() if who["group"] in groups}
    represented = [member for member, _, _ in entitled["proxies"]]
    weights = sorted([n, members[n]] for n in entitled["present"] + represented)
    must(entitled["weights"] == [pair for pair in weights if pair[1] != 1], "the weights")
    group = "quorate-card:" + raw(entitled["meeting"]).hex()
    must(all(there[card]["group"] == group for _, _, card in entitled["proxies"]), "no card")
    must(all(there[each]["group"] == "guest" for each in entitled.get("guests", [])), "no guest")
    parts = {
        "excluded": [number for number in entitled["excluded"] if number in members],
        "members": members,
        "present": entitled["present"],
        "represented": represented,
        "voting": _casters(entitled).values(),
    }
    totals = {name: [len(part), sum(members[n] for n in part)] for name, part in parts.items()}
    must(entitled["presence"] == totals, "the totals")


def check_log(d: Any, before: list[Any]) -> None:
    """`before` are the rows before the announcement."""
    entitled = d["meeting"]["entitled"]
    links = []
    opening = None
    for row in before:
        said = row["object"]
        if not row["signature"] or said.get("meeting") != entitled["meeting"]:
            continue
        if row["what"] == "meeting-proxy":
            links.append([said.get("member"), said.get("holder"), said.get("card")])
        if row["what"] == "meeting-revoke":
            links.append([None, None, said.get("card")])
        if row["what"] == "meeting-open" and said.get("vote") == d["title"]:
            opening = said.get("entitled"), links.copy()
    must(opening and opening[0] == b64(sha(jcs(entitled))), "the opening")
    for proxy in entitled["proxies"]:
        must([link for link in opening[1] if link[2] == proxy[2]] == [proxy], "a proxy")
