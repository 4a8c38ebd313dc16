"""What names a decision: its number in the register, and its board or committee."""

from dataclasses import replace
from datetime import UTC, datetime
from typing import NamedTuple
from zoneinfo import ZoneInfo

from quorate_client import Client
from quorate_counting.display import isolated
from quorate_counting.publishing.certificate import Certificate
from quorate_counting.publishing.sentences import Translate
from quorate_proto.v1.election_pb2 import Decision


class DecisionLabel(NamedTuple):
    """A decision's number, such as 2027/3, and the name that its committee had at the time.

    `committee` is empty if its voters were no committee, or an earlier release opened it.
    """

    number: str
    committee: str

    @classmethod
    def of(cls, decision: Decision) -> "DecisionLabel":
        """Return the label of an entry of the register."""
        return cls(f"{decision.year}/{decision.number}", decision.committee)

    def heading(self, gettext: Translate) -> str:
        """Return what stands in place of a title that only repeats the wording."""
        return gettext("Decision {number}").format(number=self.number)


def describe_decision(client: Client, name: str, zone: str) -> DecisionLabel | None:
    """Return an election's label, or None if it is no decision (any officer).

    `zone` is the organisation's time zone, in which a year begins.
    """
    listed = client.list_decisions(name=name, utc_offset_s=new_year_offset_s(zone))
    return DecisionLabel.of(listed.decisions[0]) if listed.decisions else None


def with_label(words: Certificate, label: DecisionLabel | None, gettext: Translate) -> Certificate:
    """Return a certificate that names its decision's committee and number, if it has them."""
    if label is None:
        return words
    issuer = list(words.issuer)
    if label.committee:
        issuer.append((gettext("Board or committee"), isolated(label.committee)))
    issuer.append((gettext("Number"), label.number))
    return replace(words, issuer=issuer)


def new_year_offset_s(zone: str) -> int:
    """Return how far a time zone is ahead of UTC at New Year."""
    if not zone:
        return 0
    new_year = datetime(datetime.now(UTC).year, 1, 1, tzinfo=ZoneInfo(zone))
    offset = new_year.utcoffset()
    return 0 if offset is None else int(offset.total_seconds())
