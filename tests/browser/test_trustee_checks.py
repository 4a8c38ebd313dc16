"""What the trustee's page checks before it opens, against what `quorate trustee open` checks.

Each forged record is signed by everyone who could sign it, so only the rule that it breaks stands
in the way. Both implementations judge each one, and must agree.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Any, NamedTuple

import pytest
from playwright.sync_api import Browser, Page

from quorate_proto.signing.encoding import digest, from_json, to_base64, to_json
from quorate_proto.signing.roll import Change, Reissue, Remove
from quorate_record import evidence
from quorate_record.audit import officers as certificates
from quorate_record.crypto.onion import LayerOutput
from quorate_record.formats import archive, signed_messages
from quorate_record.formats.definition import Definition
from quorate_record.formats.module_bundle import bundle
from quorate_record.formats.tally import Opening
from quorate_record.formats.trustee_page import read_sources
from quorate_record.trustees.decrypt import (
    AuditedRecord,
    DecryptionContext,
    LayerKey,
    begin,
    open_ballots,
    require_ready,
)
from quorate_record.trustees.session import DEFINITION, MADE, SigningLog, TrusteeSession
from support.forgery.forging import (
    Files,
    about,
    lines,
    own,
    receipt_for,
    record,
    row_of,
    sign_board,
)
from support.forgery.tampering import every_entry, every_field
from support.pages.trustee import PACKAGE, SITE
from support.sealed import SealedElection
from support.sealed.memory_cluster import ELECTION_ID, ENDS, OPENS, VOTERS
from support.sealed.people import authority, officer, public, seed, signing_key
from support.sealed.scenarios import differs, eventful, lost
from support.sealed.secret_vote import CHEATS, SecretVote, cheated_record

pytestmark = pytest.mark.long

_ENTRY = b"""
import { fromBase64, toBase64 } from "./booth/formats/bytes.js";
import { readDefinition } from "./booth/formats/definition.js";
import { deriveKeys } from "./trustee/crypto/keys.js";
import { readFile } from "./trustee/formats/files.js";
import { begin, openBallots, requireReady } from "./trustee/protocol/decrypt.js";
import { auditRecord } from "./trustee/protocol/record.js";
import { sessionFor } from "./trustee/protocol/setup.js";
import { Refusal } from "./trustee/refusal.js";

globalThis.openLayer = async ([given, now]) => {
  const [seed, electionId, definition, record, ...evidence] = given.map(fromBase64);
  const entries = new Map([["made", seed]]);
  const log = {
    get: (name) => entries.get(name),
    recordOnce: (name, value) => entries.set(name, entries.get(name) ?? value).get(name),
  };
  const keys = await deriveKeys(seed, electionId);
  const read = await readDefinition(definition);
  const session = read.meeting
    ? { keys, log, definition: read, number: 1 }
    : await sessionFor({ keys, log }, definition);
  try {
    const audited = await auditRecord(record, session.definition);
    const context = { ...session, audited, now, evidence: evidence.map(readFile) };
    const layer = session.number;
    await requireReady(context, layer);
    await begin(context, layer);
    const opening = await openBallots(context, { layer, key: keys.opening, helpers: [] });
    return ["", toBase64(opening)];
  } catch (error) {
    if (error instanceof Refusal) return [error.code, ""];
    throw error;
  }
};
"""


class Case(NamedTuple):
    election: SealedElection
    files: Files | bytes
    layer: int = 1
    known: Sequence[evidence.Evidence] = ()


@pytest.fixture(scope="module")
def page(chromium: Browser) -> Iterator[Page]:
    script = bundle("entry.js", read_sources(PACKAGE) | {"entry.js": _ENTRY})
    with chromium.new_page() as page:
        page.route(f"{SITE}/", lambda route: route.fulfill(body="", content_type="text/html"))
        page.goto(f"{SITE}/")
        page.add_script_tag(content=script.decode(), type="module")  # as on the trustee's page
        page.wait_for_function("() => 'openLayer' in globalThis")
        yield page


def refusal(page: Page, case: Case) -> str:
    """Return why the page refuses, or "". The command line must refuse too, or open the same."""
    election, files, layer, known = case
    definition, keys, now_us = election.definition, election.trustees[layer - 1], 2 * ENDS
    written = files if isinstance(files, bytes) else record(files, election)
    given = (keys.seed, ELECTION_ID, definition.written, written, *map(evidence.write, known))
    code, opening = page.evaluate("openLayer", [list(map(to_base64, given)), now_us])
    log = SigningLog()
    log.record_once(MADE, b"")
    log.record_once(DEFINITION, definition.written)
    try:
        audited = AuditedRecord.read(archive.read(written), definition)
        context = DecryptionContext(TrusteeSession(keys, ELECTION_ID, log), audited, now_us, known)
        require_ready(context, layer)
        begin(context, layer)
        opened = open_ballots(context, LayerKey(layer, keys.opening))
        expected = b"".join(archive.write(definition.e, opened))
    except ValueError:
        expected = b""
    assert opening == to_base64(expected), f"the page says {code!r}"
    return code


def test_a_teller_opens_an_honest_vote_of_a_meeting_and_no_cheated_one(page: Page) -> None:
    vote = SecretVote()

    def judge(written: bytes) -> str:
        vote.definition = Definition.read(archive.read(written)[archive.DEFINITION])
        given = (vote.trustees[0].seed, ELECTION_ID, vote.definition.written, written)
        return page.evaluate("openLayer", [list(map(to_base64, given)), 2 * ENDS])[0]

    vote.begin()
    vote.vote()
    assert judge(record(vote.files(), vote)) == ""
    refusals = [judge(cheated_record(cheat)) for cheat in CHEATS]
    assert refusals == [
        "roll",
        "roll",
        "actions",
        "roll",
        "roll",
        "ballots",
        "actions",
        "announcement",
    ]


def voting(**changes: Any) -> SealedElection:
    election = SealedElection(**{"wait_board_s": 0, "wait_last_s": 0, **changes})
    election.begin()
    for name in list(election.voters)[1:]:  # ada does not vote
        election.cast(name, [0])
    return election


def closed(**changes: Any) -> SealedElection:
    election = voting(**changes)
    election.close()
    return election


def as_is(election: SealedElection, layer: int = 1, *known: evidence.Evidence) -> Case:
    return Case(election, election.files(), layer, known)


def with_files(change: Callable[[SealedElection, Files], Files], **changes: Any) -> Case:
    election = closed(**changes)
    return Case(election, election.files() | change(election, election.files()))


def with_board(change: Callable[[SealedElection, Files], Files], **changes: Any) -> Case:
    """Change files, and let a majority of the nodes sign the result."""
    return with_files(lambda of, files: sign_board(of, files | change(of, files)), **changes)


def with_rows(change: Callable[[SealedElection, list[Any]], list[Any]]) -> Case:
    return with_board(
        lambda of, _: {archive.BOARD_ROWS: lines(row.written for row in change(of, of.board_rows))}
    )


def batch(election: SealedElection, *acts: Any) -> bytes:
    put = election.roll_batch(*acts).put_roll_batch
    row = {"by": to_base64(put.by), "seq": put.seq, "signature": to_base64(put.signature)}
    return to_json({**row, "acts": list(map(from_json, put.acts))}) + b"\n"


def with_batch(*acts: Any, **changes: Any) -> Case:
    return with_board(
        lambda of, files: {archive.ROLL: files[archive.ROLL] + batch(of, *acts)}, **changes
    )


def reissue(version: int) -> Reissue:
    login, ballot = (public(signing_key(kind, version)) for kind in ("new login", "new ballot"))
    return Reissue(number=1, version=version, login_key=login, ballot_key=ballot)


def with_action(make: Callable[[SealedElection], bytes]) -> Case:
    return with_files(
        lambda of, files: {archive.ACTIONS: files[archive.ACTIONS] + make(of) + b"\n"}
    )


def closing(*rows: Callable[[SealedElection], bytes], **changes: Any) -> Case:
    """Replace the row that closes voting."""

    def change(election: SealedElection, files: Files) -> Files:
        before = files[archive.ACTIONS].splitlines()[:-1]
        return {archive.ACTIONS: lines([*before, *(row(election) for row in rows)])}

    return with_board(change, **changes)


EARLY = (lambda of: about(of, "close-early", OPENS + 1), lambda of: own(of, "close", OPENS + 1))


def late_voter(*, late_roll: bool) -> Case:
    def change(election: SealedElection, files: Files) -> Files:
        election.voters["ivy"], election.numbers["ivy"], election.versions["ivy"] = 1, 9, 1
        key, ballot = election.ballot_key("ivy"), election.seal("ivy", [0]).cast
        signature = key.sign(signed_messages.ballot(election.definition.e, public(key), ballot))
        row = election.board_rows[0]._replace(
            number=9, key=public(key), ballot=ballot, signature=signature
        )
        return {
            archive.ROLL: files[archive.ROLL] + batch(election, election.add("ivy")),
            archive.BOARD_ROWS: files[archive.BOARD_ROWS] + row.written + b"\n",
        }

    return with_board(change, late_roll=late_roll)


def after_layer(cheat: Callable[[LayerOutput], LayerOutput], **changes: Any) -> SealedElection:
    election = closed(**changes)
    election.open(1, cheat)
    return election


def drop_four(opened: LayerOutput) -> LayerOutput:
    if len(opened.entries) < 4:
        return opened
    return LayerOutput(opened.entries[:1], (), ((opened.entries[0], len(opened.entries)),))


def heavy_losses(*, overruled: bool) -> Case:
    election = after_layer(drop_four, voters={**VOTERS, "ivy": 1})
    if overruled:
        step = to_base64(election.held.step_hashes()[1])
        election.give(election.about("go-on", evidence=[], layer=2, step=step))
    return as_is(election, 2)


def opened_by_another() -> Case:
    election = closed()
    election.give(lost(election, 1, 3))
    election.open(1)
    files = election.files()
    for (layer, weight), written in election.accounts.items():
        account = Opening.read(written)
        message = account.message(
            election.definition.e, election.board.message(election.definition.e)
        )
        signed = replace(account, by=3, signature=election.trustees[2].signing.sign(message))
        files[archive.account_name(layer, weight)] = signed.written
    return Case(election, files, 2)


def withheld_weight_opened() -> Case:
    election = closed(small="withhold", min_cast=4)
    election.open(1)
    files = election.files()
    for name in (archive.list_name, archive.account_name):
        files[name(1, 3)] = files[name(1, 1)]
    return Case(election, files, 2)


def missing_ballot(*, overruled: bool) -> Case:
    election = voting()
    lacking = differs(election, "ada")
    election.close()
    election.give(lacking)
    if overruled:
        named, step = [to_base64(digest(lacking.put_note.object))], election.held.step_hashes()[0]
        election.give(election.about("go-on", evidence=named, layer=1, step=to_base64(step)))
    return as_is(election)


def swapped_ballot(*, cheated: bool) -> Case:
    def swap(opened: LayerOutput) -> LayerOutput:
        forged = tuple(sorted(entry[::-1] for entry in opened.entries))
        return opened._replace(entries=forged) if cheated else opened

    election = after_layer(swap)
    sealed = election.ballots["bob"]
    proof = evidence.LayerEvidence(
        election.definition.e, 1, 1, sealed.layers[0], sealed.layers[1], sealed.ephemerals[0]
    )
    return as_is(election, 2, proof)


def receipt(*nodes: int) -> Case:
    election = closed()
    signed = receipt_for(election, "ada", election.seal("ada", [1]).cast, nodes)
    return as_is(election, 1, evidence.ReceiptEvidence(signed))


def accepted_twice() -> Case:
    election = closed()
    d, key = election.definition, election.trustees[2].signing
    one, other = (signed_messages.accepts(d.election_id, d.e, 3, each) for each in (b"1", b"2"))
    signatures = (key.sign(one), key.sign(other))
    return as_is(
        election,
        1,
        evidence.EquivocationEvidence((one, other), (b"", b""), signatures, public(key)),
    )


def garbled_ballots() -> Case:
    """One ballot does not decrypt, and one has a key of low order."""
    return with_rows(
        lambda of, rows: [
            row_of(of, "bob", ballot=rows[0].ballot[::-1]),
            row_of(of, "cyd", ballot=bytes(32) + rows[1].ballot[32:]),
            *rows[2:],
        ]
    )


def trailing_data() -> Case:
    election = closed()
    return Case(election, record(election.files(), election) + bytes(512))


def officers_are(*listed: bytes) -> Case:
    return with_files(lambda *_: {archive.CERTIFICATES: certificates.write(authority()[1], listed)})


CASES: dict[str, tuple[str, Callable[[], Case]]] = {
    "honest": ("", lambda: as_is(closed())),
    "a small weight is left sealed": ("", lambda: as_is(closed(small="withhold", min_cast=4))),
    "garbled ballots are listed": ("", garbled_ballots),
    "another election": (
        "other-election",
        lambda: Case(closed(), closed(salt=seed()[:16]).files()),
    ),
    "trailing data": ("archive", trailing_data),
    "a withheld weight is opened": ("archive", withheld_weight_opened),
    "voting has not ended": ("not-your-turn", lambda: as_is(voting())),
    "an earlier layer is closed": ("not-your-turn", lambda: as_is(closed(), 2)),
    "a certificate has no role": ("certificates", lambda: officers_are(authority()[1])),
    "the registrar is unknown": ("roll", officers_are),
    "a certificate signed nothing": (
        "certificates",
        lambda: officers_are(officer()[1], officer("otto")[1]),
    ),
    "a minority signed": ("board", lambda: with_files(lambda of, all_: sign_board(of, all_, (1,)))),
    "no close": ("board", closing),
    "closed too soon": ("actions", lambda: closing(EARLY[1])),
    "closed by hand": ("", lambda: closing(*EARLY, close_by_hand=True)),
    "closed by hand without leave": ("actions", lambda: closing(*EARLY)),
    "a letter is replaced": ("", lambda: with_batch(reissue(2))),
    "too many letters": ("roll", lambda: with_batch(reissue(2), reissue(3), reissues=1)),
    "a key's version is skipped": ("roll", lambda: with_batch(reissue(3))),
    "a weight changes after the freeze": ("roll", lambda: with_batch(Change(1, "members", 3))),
    "a voter is removed after the freeze": ("roll", lambda: with_batch(Remove(1))),
    "a late voter": ("", lambda: late_voter(late_roll=True)),
    "a late voter without leave": ("ballots", lambda: late_voter(late_roll=False)),
    "a voter votes twice": ("ballots", lambda: with_rows(lambda _, rows: [rows[0], *rows])),
    "a ballot is not the voter's": (
        "ballots",
        lambda: with_rows(lambda _, rows: [rows[0]._replace(ballot=rows[1].ballot), *rows[1:]]),
    ),
    "a ballot under another's number": (
        "ballots",
        lambda: with_rows(lambda _, rows: [rows[0]._replace(number=1), *rows]),
    ),
    "a voter is singled out by weight": (
        "ballots",
        lambda: with_rows(lambda of, rows: [row_of(of, "bob", weight=3), *rows[1:]]),
    ),
    "a ballot is marked by its length": (
        "ballots",
        lambda: with_rows(lambda of, rows: [row_of(of, "bob", ballot=b"short"), *rows[1:]]),
    ),
    "an unknown action": ("actions", lambda: with_action(lambda of: about(of, "future"))),
    "an unsigned action": ("actions", lambda: with_action(lambda of: own(of, "annul", reason=""))),
    "annulled": ("final", lambda: with_action(lambda of: about(of, "annul", reason="a fire"))),
    "an outcome before the opening": (
        "outcome",
        lambda: with_action(lambda of: about(of, "outcome", hash=to_base64(bytes(32)))),
    ),
    "a list is not shuffled": (
        "layers",
        lambda: as_is(after_layer(lambda out: out._replace(entries=out.entries[::-1])), 2),
    ),
    "a ballot vanishes": (
        "layers",
        lambda: as_is(after_layer(lambda out: out._replace(entries=out.entries[1:])), 2),
    ),
    "an unopened ballot is invented": (
        "layers",
        lambda: as_is(after_layer(lambda out: LayerOutput(out.entries[1:], (b"x",), ())), 2),
    ),
    "a substitute has no helpers": ("authorization", opened_by_another),
    "heavy losses": ("many-losses", lambda: heavy_losses(overruled=False)),
    "heavy losses, overruled": ("", lambda: heavy_losses(overruled=True)),
    "a node reports a missing ballot": ("ballot-missing", lambda: missing_ballot(overruled=False)),
    "a missing ballot, overruled": ("", lambda: missing_ballot(overruled=True)),
    "evidence of a swapped ballot": ("evidence", lambda: swapped_ballot(cheated=True)),
    "evidence against an honest trustee": ("", lambda: swapped_ballot(cheated=False)),
    "a majority's receipt": ("evidence", lambda: receipt(1, 2)),
    "one node's receipt": ("", lambda: receipt(1)),
    "a trustee accepted twice": ("evidence", accepted_twice),
    "the wait for the board": ("wait-voters", lambda: as_is(closed(wait_board_s=1))),
    "the wait for the last layer": (
        "wait-voters",
        lambda: as_is(after_layer(lambda out: out, trustees=2, wait_last_s=1), 2),
    ),
}


@pytest.mark.parametrize("name", CASES)
def test_the_page_refuses_what_the_command_line_refuses(page: Page, name: str) -> None:
    expected, make = CASES[name]
    assert refusal(page, make()) == expected


def test_they_agree_on_altered_fields_and_entries(page: Page) -> None:
    election = eventful(wait_board_s=0, wait_last_s=0)
    later = ("layer-2", "layer-3", "outcome", "final")
    files = {name: data for name, data in election.files().items() if not name.startswith(later)}
    files[archive.ACTIONS] = lines(files[archive.ACTIONS].splitlines()[:-2])
    assert refusal(page, Case(election, files, 2)) == ""
    lengths = dict.fromkeys(files, election.definition.entry_bytes(1))
    altered = [*every_field(files), *every_entry(files, lengths)]
    refused = 0
    for how, changed in altered[::5]:
        if not how.startswith(archive.DEFINITION):  # compared as a whole
            print(how)  # noqa: T201 - shown if they disagree
            refused += bool(refusal(page, Case(election, dict(changed), 2)))
    assert refused > 100
