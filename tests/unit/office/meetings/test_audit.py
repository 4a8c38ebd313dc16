"""The limit on proxies in a meeting's audit, which has only the meeting's latest terms."""

from quorate_counting.rules import Headcount, Presence
from quorate_office.meetings.audit import excess_proxies
from quorate_proto.signing.encoding import to_base64
from quorate_record.meetings import EntitledSet, MeetingTerms, Proxy


def test_audit_finds_too_many_proxies_only_in_votes_opened_under_the_current_terms():
    terms = MeetingTerms(bytes(16), "AGM", ("members",), max_proxies=1)
    entitled = EntitledSet(
        meeting_id=terms.meeting_id,
        revision=3,
        present=(1,),
        proxies=(Proxy(2, 1, 12), Proxy(3, 1, 13)),
        excluded=(),
        weights={},
        presence=Presence(Headcount(3, 3), Headcount(1, 1), Headcount(2, 2)),
    )
    rows = [
        ("meeting", {"terms": to_base64(terms.digest)}),
        ("meeting-open", {"vote": "agm-1", "entitled": to_base64(entitled.digest)}),
    ]
    found = excess_proxies(terms, entitled, "agm-1", rows)
    assert list(found) == ["member 1 holds 2 proxies; the limit is 1"]
    assert not list(excess_proxies(terms, entitled, "agm-1", rows[::-1]))
