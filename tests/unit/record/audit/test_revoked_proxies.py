"""A proxy that an officer has revoked takes no part in a vote that opens later."""

import pytest

from quorate_common.data_format import DataFormat
from quorate_record.audit.audit import audit
from quorate_record.formats import archive
from quorate_replication.state.outcome import Outcome
from support import second_reader
from support.sealed.insiders import REVOCATIONS, with_revoked_proxy
from support.state.meeting_state import Hall, motion


@pytest.mark.parametrize(("how", "is_valid"), REVOCATIONS.items())
def test_the_audit_refuses_a_card_that_was_revoked_before_the_opening(how, is_valid):
    written = with_revoked_proxy(how)
    report, _ = audit(archive.read(written))
    assert ["was revoked" in each.what for each in report.findings] == ([] if is_valid else [True])
    assert report.parties == []
    assert bool(second_reader.wrong(written)) is not is_valid


@pytest.mark.parametrize(
    ("version", "outcome"),
    [
        (DataFormat.V5, Outcome.ACCEPTED),
        (DataFormat.V6, Outcome.ATTENDANCE_DIFFERS),
    ],
)
def test_from_format_6_an_opening_that_a_revocation_overtakes_is_refused(version, outcome):
    hall = Hall()
    hall.arrive(1)
    hall.proxy(2, 1)
    hall.given(hall.put_vote("fee", motion()))
    opening = hall.opening("fee")
    hall.given(hall.act("meeting-revoke", member=2, card=hall.card_of(2)))
    assert hall.batch(opening, version=version) == [outcome]
