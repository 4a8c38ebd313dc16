"""An annulment after the count, as commands show it."""

from quorate_cli.output.times import format_time
from quorate_client import Results
from quorate_client.validation import from_microseconds


def annulled_count_lines(results: Results) -> list[str]:
    """Return who annulled an election after its count, and the outcome; usually nothing."""
    if results.annulment is None or not results.annulment.counted:
        return []
    # These are slow to load, and seldom needed.
    from quorate_counting.publishing.sentences import untranslated  # noqa: PLC0415
    from quorate_office.results.annulments import read_annulment  # noqa: PLC0415

    def format_us(microseconds: int) -> str:
        return format_time(from_microseconds(microseconds))

    return read_annulment("", results).describe_count(untranslated, format_us, name=str)
