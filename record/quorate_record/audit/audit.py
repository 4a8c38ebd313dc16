"""The audit of one record, and witnessing its steps.

`audit` checks, in this order: that the record is of the election that the user named, the nodes'
signatures, the roll, the board, the layers, the audit log, the announcement, and the count. It does
not stop at the first problem. It reports every finding, and who is at fault for it. That comes from
a `Coverage` (see `blame.py`): `coverage.board` names the nodes that signed the board, and `()`
blames nobody. The package's `__init__.py` defines *step*, *head*, *mark* and *electorate*.

A node checks an audit-log row by the steps of the tally that are complete when it arrives. A record
does not say when a step was completed, but it gives bounds: a row that names a step's hash was
written after that step, and the outcome names the length of the log when the last step was
complete. `misplaced_rows` reports only what these bounds prove, so an honest record passes.

To witness, an auditor named in the definition signs when they saw a published step. Voters check
their ballots on the board, and again before the last layer is decrypted. Two witness signatures
show trustees when that became possible.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import takewhile

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_proto.signing.ed25519 import is_signed
from quorate_proto.signing.encoding import to_base64
from quorate_record.audit.actions import ActionAuditor, ElectionHistory
from quorate_record.audit.blame import Coverage, signature_coverage
from quorate_record.audit.layers import (
    audit_layers,
    missing_accounts,
    missing_overrides,
    step_hashes,
    unauthorized_substitutions,
)
from quorate_record.audit.meeting import (
    are_last_terms,
    count_members,
    log_problems,
    revoked_proxies,
    roll_problems,
    terms_problems,
)
from quorate_record.audit.outcome import audit_outcome, doubts_of, report_progress
from quorate_record.audit.paper import paper_problems, paper_report
from quorate_record.audit.reader import Record, read_record
from quorate_record.audit.report import Corrections, Report, format_utc
from quorate_record.audit.roll import RollAuditor, RollEntry
from quorate_record.formats import archive, signed_messages
from quorate_record.formats.ballots import BoardRow
from quorate_record.formats.charter import Charter, is_signed_by_chair
from quorate_record.formats.definition import FINGERPRINT_BYTES, Definition, format_fingerprint
from quorate_record.formats.setup import announcement_extras, announcement_gaps
from quorate_record.formats.signed_messages import Head
from quorate_record.meetings import is_card_group

Progress = Callable[[int, int], None]
"""Called with the number of ballots checked, and their total."""


def board_problems(
    record: Record, people: Mapping[int, RollEntry], progress: Progress | None = None
) -> Iterator[tuple[int, str]]:
    """Yield the index and the reason for each invalid row of the board."""
    previous_number = 0
    for index, row in enumerate(record.rows):
        if progress:
            progress(index, len(record.rows))
        if row.number <= previous_number:
            yield index, "is not in ascending order of voter numbers"
        previous_number = row.number
        for problem in _ballot_problems(record, row, people.get(row.number)):
            yield index, problem


def _ballot_problems(record: Record, row: BoardRow, person: RollEntry | None) -> Iterator[str]:
    """Yield the problems of one ballot. `person` is the roll's entry for its voter number."""
    definition = record.definition
    if person is None or person.is_removed:
        yield f"number {row.number} is not on the roll"
        return
    # A voter who is marked for paper loses their own key: only the key of the mark may cast.
    if row.key != record.marks.get(row.number, person.ballot_key):
        expected_key = "that of the paper mark" if row.number in record.marks else "the current key"
        yield f"the key is not {expected_key} of number {row.number}"
    weight = definition.ballot_weight(row.number, person.weight)
    if row.weight != weight:
        yield f"number {row.number} has weight {weight}, not {row.weight}"

    was_added_late = person.since >= definition.roll.count  # after the roll's head in `definition`
    admits_late_voters = definition.late_roll or definition.codes
    if definition.meeting:
        if not definition.meeting.weight_of(row.number):
            yield f"number {row.number} is not in the entitled set"
    elif person.group not in definition.voter_groups or weight not in definition.class_weights:
        yield f"number {row.number} may not vote here"
    elif was_added_late and not admits_late_voters:
        yield f"number {row.number} came on the roll too late"

    if len(row.ballot) != definition.entry_bytes(0):
        yield f"a ballot has {definition.entry_bytes(0)} bytes, and this {len(row.ballot)}"
    message = signed_messages.ballot(definition.e, row.key, row.ballot)
    if not is_signed(row.key, message, row.signature):
        yield f"voter {row.number} has not signed it"


def misplaced_rows(record: Record, steps: Sequence[bytes]) -> Iterator[tuple[int, str]]:
    """Yield the index of each audit log row that is too early or too late, and the reason."""
    step_numbers = {to_base64(step): number for number, step in enumerate(steps)}
    # If no ballot was decrypted, the outcome has the log's length at the board, which is no bound.
    outcome = record.outcome if record.openings else None
    rows_when_all_opened = len(record.actions) if outcome is None else outcome.actions.count

    complete_layers = 0  # as far as the rows so far prove
    is_closed = False
    for index, row in enumerate(record.actions):
        if not row.is_about(record.definition.e):
            continue
        if index >= rows_when_all_opened:
            complete_layers = len(record.definition.trustees)
        layer = row.payload.get("layer")
        step = step_numbers.get(str(row.payload.get("step")))  # None if the row names no step

        if row.what == "differs" and not is_closed:
            yield index, "says that a ballot is missing from the board before voting has closed"
        if isinstance(layer, int):
            if row.what == "here" and layer <= complete_layers:
                yield index, f"says that a lost key was found after layer {layer} was opened"
            # A loss must name the last step that is complete, among those before its layer.
            if row.what == "lost" and step is not None and step < min(complete_layers, layer - 1):
                yield index, "names an earlier step than the last complete one"

        if row.what == "close":
            is_closed = True
        complete_layers = max(complete_layers, step or 0)


def audit(
    files: Mapping[str, bytes], *, e: bytes = b"", ca: bytes = b"", progress: Progress | None = None
) -> tuple[Report, Record | None]:
    """Audit the files of an archive. Return the report, and the record unless it is unreadable.

    `e` is the election hash, or the prefix of it that letters show. For a meeting's vote it may be
    the meeting's hash instead. `ca`, the hash of the CA's key, is a weaker trust anchor, since the
    CA can create officers. Without either, the audit shows only that the record is self-consistent.
    """
    report = Report()
    record = read_record(files, report)
    if record is None:
        return report, None
    report.e = record.definition.e
    report.title = record.definition.title
    _check_anchor(record, e, ca, report)
    steps = step_hashes(record)
    coverage = signature_coverage(record, steps[-1] if steps else b"", report)

    roll = _audit_roll(record, coverage, report)
    if record.board is not None:
        _audit_board(record, coverage, report, progress)
    audit_layers(record, report)
    for name in missing_accounts(record):
        report.add_finding(name, "is missing, although the layer has other weights")

    history = _audit_actions(record, steps, coverage, report)
    _audit_announcement(record, history, report)
    _audit_meeting(record, history, coverage, report)
    audit_outcome(record, steps, history, coverage, report)
    report_progress(record, history, steps, report)
    if record.definition.codes:
        _report_corrections(record, roll, history, report)
    if record.definition.paper_s:
        _audit_paper(record, roll, history, coverage, report)

    if report.is_other:
        report.clear_blame()  # whoever made another election also chose the names in it
    return report, record


def _check_anchor(record: Record, election_hash: bytes, ca: bytes, report: Report) -> None:
    """Compare the record with the trust anchor: the election or the CA that the user named."""
    definition = record.definition
    if record.officers.authority != definition.ca:
        report.add_finding(archive.CERTIFICATES, "is from a different CA than the definition names")
    if definition.other_cas:
        report.add_note(
            f"the cluster has changed its CA: the definition names "
            f"{len(definition.other_cas)} more, whose officers count as well"
        )

    # A meeting's links carry the hash of its charter, which has the keys of all its secret votes.
    charter = Charter.of(definition)
    # A fingerprint is the first 20 bytes of a hash, which is enough against a second preimage.
    is_long_enough = len(election_hash) >= FINGERPRINT_BYTES
    if charter and is_long_enough and charter.hash.startswith(election_hash):
        # Anybody can copy a charter's fields into a definition. Only the chair can sign it.
        report.is_anchored = is_signed_by_chair(definition)
        report.is_other = not report.is_anchored
        if report.is_anchored:
            report.anchor = "this is a vote of the meeting that you named"
        else:
            report.anchor = "this is not a vote of the meeting that you named"
            report.add_finding(archive.DEFINITION, "is not signed by the meeting's chair")
    elif election_hash:
        report.is_anchored = is_long_enough and definition.e.startswith(election_hash)
        report.is_other = not report.is_anchored
        if report.is_anchored:
            report.anchor = "this is the election that you named"
        else:
            report.anchor = "this is not the election that you named"
            report.add_finding(
                archive.DEFINITION, f"is another election: {format_fingerprint(definition.e)}"
            )
            report.may_be_part = bool(definition.key_holder) and not definition.meeting
    elif ca:
        report.is_other = definition.ca != ca
        if report.is_other:
            report.add_finding(archive.DEFINITION, "is an election of another CA")
        report.anchor = (
            f"an election of this CA; compare its fingerprint: {format_fingerprint(definition.e)}"
        )
    else:
        report.anchor = "consistent in itself; nothing shows that it is your election"


def _audit_roll(record: Record, coverage: Coverage, report: Report) -> RollAuditor:
    """Check the roll or the electorate, and set `record.people` from it."""
    roll = RollAuditor(record.definition, record.officers)
    frozen_head = record.definition.roll
    if Head.of(record.roll[: frozen_head.count]) != frozen_head:
        report.add_finding(record.roll_name, "does not begin with the definition's roll")

    def check_rows(rows: Sequence[bytes], first_index: int) -> None:
        for index, problem in roll.problems(rows, first_index):
            # Anybody can remove a certificate from a copy, so a missing one blames nobody.
            at_fault = () if index in roll.unknown_signers else coverage.board
            report.add_finding(f"{record.roll_name}, row {index + 1}", problem, at_fault)

    # The definition describes the roll at its head, so it is compared before later rows apply.
    check_rows(record.roll[: frozen_head.count], 0)
    for problem in _definition_problems(record.definition, roll):
        report.add_finding(archive.DEFINITION, problem, coverage.board)
    check_rows(record.roll[frozen_head.count :], frozen_head.count)
    if record.board is None and len(record.roll) > frozen_head.count:
        report.add_finding(
            record.roll_name, "has rows after the definition's, and there is no board yet"
        )
    record.people = roll.people
    _report_roll(record, roll, report)
    return roll


def _definition_problems(definition: Definition, roll: RollAuditor) -> Iterator[str]:
    """Yield the ways in which a definition's entitled set or weights contradict the roll."""
    if definition.meeting:
        groups = definition.voter_groups
        standings = {
            number: (entry.group, entry.weight)
            for number, entry in roll.people.items()
            if not entry.is_removed
        }
        members = count_members(standings.values(), groups)
        yield from roll_problems(definition.meeting.entitled, groups, standings.get, members)
    else:
        stated_classes = {entry.weight: entry.holders for entry in definition.classes}
        if roll.classes() != stated_classes:
            yield "has weights that do not match the roll"


def _report_roll(record: Record, roll: RollAuditor, report: Report) -> None:
    """Report the number of voters, and note the other entries and the late changes."""
    persons = record.persons()
    report.add_check("voters", len(persons), "a registrar signed for each of them")

    cards_and_guests = [roll.people[number] for number in roll.people.keys() - persons.keys()]
    cards = len([entry for entry in cards_and_guests if is_card_group(entry.group)])
    guests = len(cards_and_guests) - cards
    if cards:
        report.add_note(f"Voting cards of meetings on the roll, which are not people: {cards:,}.")
    if guests:
        report.add_note(f"Guests on the roll, who hold proxies and are no members: {guests:,}.")
    if not record.definition.codes and (roll.reissued or roll.added_late):
        changes = f"lost letters replaced {roll.reissued}, voters added {roll.added_late}"
        report.add_note(f"Since the freeze: {changes}.")


def _audit_board(
    record: Record, coverage: Coverage, report: Report, progress: Progress | None
) -> None:
    for index, problem in board_problems(record, record.people, progress):
        report.add_finding(f"{archive.BOARD_ROWS}, row {index + 1}", problem, coverage.board)
    proves = "each is signed by a different voter on the roll"
    if record.marks:
        proves += ", or by the key of their paper mark"
    report.add_check("ballots", len(record.rows), proves)


def _report_corrections(
    record: Record, roll: RollAuditor, history: ElectionHistory, report: Report
) -> None:
    """Report what officers have changed since announcing an election with an electorate."""
    doubts = doubts_of(record, history)
    disputed = len(history.disputed)
    disputed_weight = doubts.disputed.weight if record.board else 0
    notices = tuple(str(row.payload["text"]) for row in history.notices)
    report.corrections = Corrections(
        added=roll.added_late,
        rekeyed=roll.reissued,
        disputed=disputed,
        disputed_weight=disputed_weight,
        notices=notices,
    )

    if record.board is None:
        report.add_note(
            f"Ballots disputed so far: {disputed:,}. The record shows added voters and "
            "replaced codes once voting has closed."
        )
    else:
        report.add_note(str(report.corrections))
    if disputed_weight:
        total = record.definition.format_weight(disputed_weight)
        report.add_note(f"Disputed ballots still count. Their total weight is {total}.")
    if doubts.disputed_marks:
        report.add_note(f"Disputes about a paper mark: {doubts.disputed_marks:,}.")
    if roll.added_late:
        report.add_note("The record shows that voters were added before the close, but not when.")
    for ends_us in history.extensions:
        report.add_note(f"An officer moved the end to {format_utc(ends_us)}.")
    for row, text in zip(history.notices, notices, strict=True):
        report.add_note(f'Notice of {format_utc(row.at_us)}: "{text}"')


def _audit_paper(
    record: Record, roll: RollAuditor, history: ElectionHistory, coverage: Coverage, report: Report
) -> None:
    """Check the paper marks, and report the numbers of marks and paper ballots."""
    paper = paper_report(record, history)
    report.paper = paper
    if record.board is None:
        report.add_note(f"Voters marked for a paper ballot so far: {paper.marks:,}.")
        return

    for problem in paper_problems(record, history, roll.keys):
        report.add_finding(archive.ACTIONS, problem, coverage.board)
    report.add_check("marks", paper.marks, "an officer signed each, and none has an online ballot")
    report.add_note(str(paper))
    if paper.ballots:
        report.add_note("Paper ballots rest on the tellers' word, and on the stored papers.")
    if paper.marks and history.papers is None:
        report.uncounted = doubts_of(record, history).papers
        report.add_note("The time for paper ran out before an officer said that all was entered.")
    if paper.warning:
        report.add_note(paper.warning)


def _build_action_auditor(record: Record, steps: list[bytes]) -> ActionAuditor:
    """Return an auditor that can look up voters and ballots on this record's board."""
    ballots_by_key = {row.key: row.ballot for row in record.rows}
    voters = record.voters_by_key()

    def find_ballot(key: bytes) -> bytes | None:
        return ballots_by_key.get(key, b"") if key in voters else None

    auditor = ActionAuditor(record.definition, record.officers, steps, find_ballot)
    if record.board is not None:
        numbers_on_board = {row.number for row in record.rows}
        auditor.has_ballot = lambda number: number in numbers_on_board
    return auditor


def _audit_actions(
    record: Record, steps: list[bytes], coverage: Coverage, report: Report
) -> ElectionHistory:
    """Check the audit log, also against the layers and the board. Return the election's history."""
    # Later checks need the history at three lengths of the log: when the last layer was decrypted,
    # at the last row that the nodes have signed, and at its end.
    rows_at_count = coverage.counted or len(record.actions)
    lengths = {rows_at_count, coverage.signed_actions, len(record.actions)}
    histories = _check_rows(record, steps, lengths, coverage, report)
    history_at_count = histories[rows_at_count]
    history = histories[max(lengths)]

    for index, problem in misplaced_rows(record, steps):
        # The order follows from the layers' files, which only the outcome's signers vouch for.
        signers = coverage.outcome if index < coverage.counted else ()
        report.add_finding(f"{archive.ACTIONS}, row {index + 1}", problem, signers)
    _note_restored_nodes(histories[coverage.signed_actions], history, report)
    for where, problem in unauthorized_substitutions(record, steps, history_at_count):
        report.add_finding(where, problem, coverage.outcome)
    for missing in missing_overrides(record, steps, history_at_count, history):
        at_fault = coverage.outcome if missing.is_before_count else ()
        report.add_finding(missing.where, missing.what, at_fault)

    if record.definition.codes and not history.announced:
        report.add_finding(archive.ACTIONS, "lacks the announcement")
    if record.board is not None and not _ends_with_close(record, record.board.actions.count):
        report.add_finding(archive.BOARD, "was not made when the election closed", coverage.board)
    record.officers.used.update(row.by for row in record.actions)  # includes unsigned actions
    if record.officers.unused:  # a record has only the certificates that its rows name
        report.add_finding(
            archive.CERTIFICATES, f"{record.officers.unused} of the certificates signed nothing"
        )
    _note_unsigned_rows(record, history, coverage, report)
    report.add_check(
        "acts", len(record.actions), "each is signed by an officer, or was written by the nodes"
    )
    return history


def _check_rows(
    record: Record, steps: list[bytes], lengths: set[int], coverage: Coverage, report: Report
) -> dict[int, ElectionHistory]:
    """Check the audit log row by row. Return the history as it was at each of these lengths."""
    auditor = _build_action_auditor(record, steps)
    histories: dict[int, ElectionHistory] = {}
    start = 0
    for end in sorted(lengths):
        for offset, problem in auditor.problems(record.actions[start:end]):
            index = start + offset
            row = record.actions[index]
            # Anybody can remove a certificate from a copy, so a missing one blames nobody.
            lacks_certificate = row.by and row.signature and row.by not in record.officers.known
            at_fault = () if lacks_certificate else coverage.of_action(index, row.what)
            report.add_finding(f"{archive.ACTIONS}, row {index + 1}", problem, at_fault)
        histories[end] = auditor.history.copy()
        start = end
    return histories


def _ends_with_close(record: Record, length: int) -> bool:
    """Return whether the first `length` rows of the audit log end with this election's close."""
    if not 0 < length <= len(record.actions):
        return False
    last_row = record.actions[length - 1]
    return last_row.what == "close" and last_row.is_about(record.definition.e)


def _note_unsigned_rows(
    record: Record, history: ElectionHistory, coverage: Coverage, report: Report
) -> None:
    """Note how many rows the nodes have not signed. Before the board, that is all of them."""
    unsigned_rows = len(record.actions) - coverage.signed_actions
    if unsigned_rows <= 0:
        return
    if record.board is not None:
        report.add_note(
            f"{unsigned_rows} rows of the audit log came after what the nodes last signed."
        )
        return
    report.add_note(f"Rows of the audit log that the nodes have not signed yet: {unsigned_rows}.")
    if history.closed_us:
        note = "The row that closes voting has no signature yet: anybody could have added it."
        report.add_note(note, first=True)


def _note_restored_nodes(
    signed_history: ElectionHistory, history: ElectionHistory, report: Report
) -> None:
    """Note which nodes were restored. Such a row has no signature of its own.

    `signed_history` ends with the last row that a majority has signed.
    """
    for name in dict.fromkeys(history.restored):
        note = f"Node {name} had lost its log of receipts, and was restored"
        if name not in signed_history.restored:
            note += ", according to a row that the nodes have yet to sign"
        report.add_note(f"{note}.", first=True)


def _audit_announcement(record: Record, history: ElectionHistory, report: Report) -> None:
    """Check the announcement's signatures, and that its action is the one in the audit log."""
    if record.announcement is None:
        return
    problems = announcement_gaps(record.definition, record.announcement)
    problems += announcement_extras(record.definition, record.announcement)
    for problem in problems:
        report.add_finding(archive.ANNOUNCEMENT, problem)
    if record.announcement.act.written != history.announced:
        report.add_finding(archive.ANNOUNCEMENT, "its action is not the one in the audit log")

    count = len(record.definition.trustees)
    if charter := Charter.of(record.definition):
        report.add_check("trustees", count, f"those of the meeting {charter.fingerprint}")
    else:
        report.add_check("trustees", count, "each accepted, and checked what all had accepted")


def _audit_meeting(
    record: Record, history: ElectionHistory, coverage: Coverage, report: Report
) -> None:
    """Check a meeting's entitled set against the rows before the announcement."""
    meeting = record.definition.meeting
    if meeting is None:
        return
    preamble = takewhile(lambda row: row.written != history.announced, record.actions)
    signed_rows = [(row.what, row.payload) for row in preamble if row.signature]
    for problem in log_problems(meeting.entitled, record.definition.title, signed_rows):
        report.add_finding(archive.DEFINITION, problem, coverage.board)

    # Before format 6, honest nodes accepted the opening of a vote even if one of its proxies had
    # just been revoked. Only a vote with an electorate is known to be of format 6 or later.
    at_fault = coverage.board if record.definition.codes else ()
    for problem in revoked_proxies(meeting.entitled, record.definition.title, signed_rows):
        report.add_finding(archive.DEFINITION, problem, at_fault)

    if record.definition.codes:
        terms = record.files.get(archive.TERMS)
        if terms is None:
            report.add_finding(archive.TERMS, "is missing")
        elif not are_last_terms(terms, signed_rows):
            report.add_finding(archive.TERMS, "does not have the terms that an officer signed last")
        else:
            for problem in terms_problems(record.definition, meeting.entitled, terms):
                report.add_finding(archive.TERMS, problem, coverage.board)
        proxies = len(meeting.entitled.proxies)
        report.add_check("proxies", proxies, "nobody holds more than the signed terms allow")
    report.add_check(
        "entitled", len(meeting.entitled.voters), "each is a member or their card, never both"
    )


def witness(record: Record, key: Ed25519PrivateKey, now_us: int) -> dict[str, object]:
    """Return the payload of an auditor's `seen` row, for a record that passed the audit.

    Raises ValueError if the key is not an auditor's, or there is nothing to witness now.
    """
    definition = record.definition
    public_key = key.public_key().public_bytes_raw()
    auditor_keys = [auditor.key for auditor in definition.auditors]
    if public_key not in auditor_keys:
        raise ValueError("this key does not belong to an auditor of this election")

    # Auditors witness the board, and the input of the last layer.
    steps = step_hashes(record)
    if len(steps) not in (1, len(definition.trustees)):
        raise ValueError(
            "there is nothing to witness now: witness when voting has closed, and again before "
            "the last trustee opens the ballots"
        )
    signature = key.sign(signed_messages.seen(definition.e, steps[-1], now_us))
    return {
        "auditor": auditor_keys.index(public_key) + 1,
        "election": to_base64(definition.e),
        "signature": to_base64(signature),
        "step": to_base64(steps[-1]),
        "time": now_us,
    }
