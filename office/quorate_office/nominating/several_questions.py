"""Finds the people who stand in several questions of a call's ballot. Some bylaws allow that."""

from collections import Counter
from collections.abc import Collection, Sequence

from quorate_counting.people import people_in
from quorate_counting.same_person import in_several_offices
from quorate_office.nominating.calls import LiveCall
from quorate_office.nominations.records import Nomination


def find_in_several(live: LiveCall, nominations: Sequence[Nomination]) -> dict[str, list[str]]:
    """Return the questions of each such person, be they a nominee or entered by hand."""
    names = _distinct_names(live, nominations)
    labels = list[str]()
    standing = list[list[str]]()
    for office in sorted(live.keys.keys() | live.declared.keys()):
        own = [nomination for nomination in nominations if nomination.office == office]
        nominees = [names[nomination.id] for nomination in own if not nomination.is_out]
        known = {name for nomination in own for name in (nomination.name, nomination.ballot_name)}
        by_hand = [name for name in _listed(live, office) if name not in known]
        standing.append([*nominees, *by_hand])
        labels.append(_label(live.text(office), live.district(office)))
    for key, question in live.ballot.questions.items():
        if key not in live.keys.values():
            standing.append(list(people_in(question)))
            labels.append(_label(question.text, live.ballot.question_groups.get(key, ())))
    return {
        name: [labels[index] for index in indexes]
        for name, indexes in in_several_offices(standing).items()
    }


def _distinct_names(live: LiveCall, nominations: Sequence[Nomination]) -> dict[str, str]:
    """Return each nominee's name, by the nomination's id. Members who share one get a number."""
    members = {nomination.id: live.directory.get(nomination.login) for nomination in nominations}
    uses = Counter(member.display_name for member in set(members.values()) if member)
    names = dict[str, str]()
    for nomination in nominations:
        member = members[nomination.id]
        names[nomination.id] = nomination.name if member is None else member.display_name
        if member and uses[member.display_name] > 1:
            names[nomination.id] += f" ({member.member_number or member.number})"
    return names


def _listed(live: LiveCall, office: int) -> Sequence[str]:
    if office in live.declared:
        return live.declared[office].declaration.elected
    return people_in(live.ballot.questions[live.keys[office]])


def _label(text: str, district: Collection[str]) -> str:
    line = " ".join(text.split())
    return f"{line} ({', '.join(district)})" if district else line
