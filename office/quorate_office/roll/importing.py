"""Imports a member list: `preview_import` changes nothing, and `apply_import` does what it showed.

Rule 1. `apply_import` enforces every guard. A preview has them as data, to show and to ask about.
Rule 2. Nobody is removed, and no correction by hand is undone, unless the officer chooses that.
Rule 3. After an interruption, importing the same list again finishes the work with the same codes.
"""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext, suppress
from dataclasses import dataclass, field, replace
from functools import cache
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, LocalError, PutRollBatchOutcome, RollChanged
from quorate_client.api.roll import MAX_BATCH_CHANGES
from quorate_client.errors import local_error
from quorate_common import sample_members
from quorate_common.messages import Message
from quorate_counting.display import quoted
from quorate_counting.formats.model import listing
from quorate_counting.shares import WeightUnit
from quorate_office.roll import intents
from quorate_office.roll.accounts import Stored, comparable_accounts, save_accounts, stored_accounts
from quorate_office.roll.apply import (
    RollUpdater,
    open_elections,
    removed_while_voting,
    voting_groups,
)
from quorate_office.roll.corrections import Replaced, end_corrections, replaced_values
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.csv_import import ListOptions, read_whole_list
from quorate_office.roll.electorates.announced import Replaced as Replacement
from quorate_office.roll.electorates.upkeep import (
    Renewal,
    Renewals,
    follow_roll,
    replace_lasting,
    replacing_codes,
)
from quorate_office.roll.findings import Finding
from quorate_office.roll.import_settings import (
    ImportSettings,
    Remembered,
    earlier_settings,
    recall,
)
from quorate_office.roll.inspection import inspect_member_list
from quorate_office.roll.languages import save_languages, stored_languages
from quorate_office.roll.latecomers import Latecomers, find_latecomers
from quorate_office.roll.matching import leaves_address
from quorate_office.roll.members import changing_accounts
from quorate_office.roll.plan import Plan, compare, compare_accounts, compare_languages
from quorate_office.roll.shares import units
from quorate_office.roll.shares.column import ColumnScale
from quorate_office.roll.shares.reading import Scale, as_message
from quorate_office.roll.shares.units import ShareSettings, share_settings
from quorate_office.roll.unfinished_import import import_warnings, mark_import
from quorate_proto.v1.roll_pb2 import Voter

_PAGE_SIZE = 1000


class MemberList(NamedTuple):
    """A file, and how to read it. `path` appears in errors."""

    content: bytes
    path: Path
    options: ListOptions = ListOptions()


@dataclass(frozen=True, slots=True, kw_only=True)
class ImportChoices:
    """What an import is to do with a list.

    Attributes:
        group: of new members who have none in the file.
        only_new: whether a member who is on the roll already is an error.
        answers: to the plan's doubts, by line: a login id, or "" for another person.
        remove_absent: remove the members who are not in the file, or whom a filter leaves out.
        remove_left_out: remove only those whom a filter leaves out.
        allow_mass_removal: even if that is more than half of the roll.
        undo_corrections: take the file's values where it lacks a correction made by hand.
    """

    group: str = ""
    only_new: bool = False
    answers: Mapping[int, str] = field(default_factory=dict[int, str])
    remove_absent: bool = False
    remove_left_out: bool = False
    allow_mass_removal: bool = False
    undo_corrections: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Preview:
    """What an import would do.

    Attributes:
        choices: those that it was made with.
        plan: the differences, errors and notes.
        removed: those of `plan.absent` who would be removed.
        refusal: why it cannot be applied: the list has errors, or removes too many.
        open_elections: in which a member who changes groups may gain or lose a vote.
        voting: the groups of the unfinished elections and meetings.
        without_code: members who stay, and whose valid code is not in the code list.
        settings: to remember for the next import.
        replaced: the corrections by hand that the plan knows of.
        shares: the unit of the plan's weights, and whether lines were added up.
        former_shares: what the store has.
        total_weight: of the file's members.
        roll_weight: of all members after the import.
        filtered: each name that a filter leaves out, with the heading and the cell that do so.
    """

    choices: ImportChoices
    plan: Plan
    removed: Sequence[Voter]
    refusal: LocalError | None
    open_elections: Sequence[str]
    voting: frozenset[str]
    without_code: Sequence[Voter]
    settings: ImportSettings
    replaced: Replaced
    shares: ShareSettings = field(default_factory=ShareSettings)
    former_shares: ShareSettings = field(default_factory=ShareSettings)
    total_weight: int = 0
    roll_weight: int = 0
    filtered: Sequence[tuple[str, str, str]] = ()
    is_resumed: bool = False

    @property
    def changes_unit(self) -> bool:
        """Whether it gives the list another unit, or finishes doing so."""
        return self.shares.unit != self.former_shares.unit or self.former_shares.is_changing

    @property
    def risks_second_ballot(self) -> bool:
        """Whether somebody could vote twice, or in another's place. Ask the officer."""
        return self.plan.needs_answer or bool(self.near_misses)

    @property
    def near_misses(self) -> list[Finding]:
        """New names that are one letter from an absent member's, if the new member could vote.

        They may be relatives, so a script is only warned.
        """
        lines = {entry.line for entry in self.plan.maybe_known if entry.group in self.voting}
        return [it for it in self.plan.findings if it.code == "maybe-renamed" and it.line in lines]

    @property
    def count(self) -> int:
        """The number of changes."""
        return self.plan.count(remove=False) + len(self.removed)

    @property
    def has_work(self) -> bool:
        """Whether it can be applied, and has changes or new codes to offer."""
        has_changes = self.count or self.changes_unit or self.is_resumed
        return not self.refusal and bool(has_changes or self.without_code or self.plan.exposed)

    @property
    def left_alone(self) -> list[Voter]:
        """Those of `plan.absent` who stay on the roll."""
        removed = {voter.name for voter in self.removed}
        return [voter for voter in self.plan.absent if voter.name not in removed]

    @property
    def left_on_roll(self) -> Sequence[Voter]:
        """The members whom a filter leaves out, and who can still vote. Ask about them."""
        return () if self.removed else self.plan.left_out

    def only_adds_removals(self, seen: "Preview") -> bool:
        """Return whether it differs from an earlier preview only in whom it removes."""
        is_same = replace(self.plan, exposed=[]) == replace(seen.plan, exposed=[])
        return is_same and (self.voting, self.shares) == (seen.voting, seen.shares)

    def recoded(self, *, replace_missing: bool, replace_exposed: bool) -> list[Voter]:
        """Return the members who get a new code."""
        voters = [*self.without_code] * replace_missing + self.plan.exposed * replace_exposed
        return list({voter.name: voter for voter in voters}.values())


class Imported(NamedTuple):
    """The outcome of an import.

    Attributes:
        changes: of the signed roll. Corrected names and addresses apply even if it refuses.
        new_codes: the replacement of the codes that the officer chose.
        latecomers: new and moved members who cannot vote in an election that is under way.
        needs_sync: the nodes are too old to take display names, and codes without a name.
        renewed: what became of the codes of those whose address or account has changed.
    """

    changes: RollChanged
    new_codes: RollChanged
    latecomers: Sequence[Latecomers]
    needs_sync: bool
    renewed: Sequence[Renewal] = ()


def unused_settings(letters: CodeList | None, file: MemberList) -> Remembered:
    """Return the columns and filters of the last such import that the file's options lack."""
    if letters is not None and any(s.named or s.filters for s in earlier_settings(letters)):
        content, path, options = file
        with suppress(LocalError):  # the preview explains it
            seen = inspect_member_list(
                content, path, encoding=options.encoding, sheet=options.sheet
            )
            return recall(letters, seen).beyond(options)
    return Remembered({}, [], [])


def preview_import(
    client: Client, letters: CodeList | None, file: MemberList, choices: ImportChoices
) -> Preview:
    """Compare a list with the roll. Raises LocalError if it cannot be read at all."""
    former = share_settings(letters)
    asked = file.options
    sums = former.sums if asked.sums_weights is None else asked.sums_weights
    unit = former.unit if asked.weight_unit is None else asked.weight_unit

    @cache
    def read_roll() -> list[Voter]:
        if letters is not None:
            intents.settle_if_idle(client, letters)
        return client.list_voters(page_size=_PAGE_SIZE)

    def find_scale() -> Scale:
        return former.scale(Counter(() if former.is_changing else _weights(read_roll()).values()))

    options = replace(asked, weight_unit=unit, sums_weights=sums, find_scale=find_scale)
    entries, column, accounts = read_whole_list(file.content, file.path, options)
    roll = read_roll()
    unit = column.scale.unit
    read_roll.cache_clear()
    replaced = {} if letters is None else replaced_values(letters)
    stored = stored_accounts(letters) if letters is not None and accounts else {}
    is_first = not roll and (letters is None or not letters.exists)
    voting = frozenset[str]() if is_first else voting_groups(client)
    plan = compare(
        entries,
        roll,
        letters=() if letters is None else letters,
        group=choices.group,
        only_new=choices.only_new,
        answers=choices.answers,
        replaced=replaced,
        undo_corrections=choices.undo_corrections,
        accounts=comparable_accounts(accounts, stored) if stored else None,
        voting=voting,
        is_whole=choices.remove_absent and bool(voting),
        find_leavers=lambda: removed_while_voting(client, () if letters is None else letters),
    )
    if letters is None:
        plan = _without_reread_names(plan)
    elif accounts:
        compare_accounts(plan, accounts, stored, undo_corrections=choices.undo_corrections)
    if "language" in plan.columns:
        compare_languages(plan, stored_languages(letters), undo=choices.undo_corrections)
    removed = plan.absent if choices.remove_absent else plan.left_out * choices.remove_left_out
    removing = replace(plan, absent=removed)
    if letters is not None:
        plan.exposed.extend(_still_exposed(letters, removing, roll))
    scale = _settle_scale(plan, column, former, roll, removed)
    changes_unit = unit != former.unit or former.is_changing
    plan.findings.extend(_without_share(plan, unit, changes_unit=changes_unit))
    preview = Preview(
        choices=choices,
        plan=plan,
        removed=removed,
        refusal=_refusal(removing, roll, file.path, choices),
        open_elections=list(open_elections(client, plan.moved)),
        voting=voting,
        without_code=RollUpdater(client, letters).without_code(removing, roll, remove=True),
        settings=ImportSettings.of(entries, file.options),
        replaced=replaced,
        shares=ShareSettings(unit, sums, False, asked.decimal_mark or scale.mark, scale.whole),
        former_shares=former,
        total_weight=sum(entry.weight for entry in entries.voters),
        roll_weight=scale.total,
        filtered=[(each.name, *entries.reasons[each.line]) for each in entries.left_out],
        is_resumed=bool(import_warnings(letters)),
    )
    return replace(preview, refusal=preview.refusal or _unit_refusal(client, letters, preview))


def _weights(roll: Sequence[Voter]) -> dict[str, int]:
    return {each.name: each.weight or 1 for each in roll if each.group != sample_members.GROUP}


def _settle_scale(
    plan: Plan,
    column: ColumnScale,
    former: ShareSettings,
    roll: Sequence[Voter],
    removed: Sequence[Voter],
) -> Scale:
    """Return the list's scale after the import. Shares that are still unclear become errors."""
    if not (any(column.scale) or column.doubts or former.unit or former.whole):
        return former.scale({})
    weights = _weights(roll)
    for voter in removed:
        weights.pop(voter.name, None)
    given = [each for each in (*plan.known, *plan.new) if each.weight]
    stored = {it.line: (weights[it.name], it.weight) for it in given if it.name in weights}
    has_everybody = len(stored) == len(weights)
    scale, doubts = column.settle(former.scale({}), stored, has_everybody=has_everybody)
    plan.findings.extend(doubts)
    weights.update((each.name, each.weight) for each in given)
    return scale._replace(total=sum(weights.values()))


def _without_share(plan: Plan, unit: WeightUnit, *, changes_unit: bool) -> list[Finding]:
    """Report members who would get the weight 1 of a unit, or keep a weight of another unit."""
    wrong = {finding.line for finding in plan.wrong}
    found = list[Finding]()
    for entry in [*plan.new * bool(unit), *plan.known * changes_unit]:
        if not entry.weight and entry.line not in wrong:
            name = entry.display_name
            text = f"{quoted(name)} has no share; fill it in, or add --map weight=COLUMN"
            found.append(Finding(entry.line, Message(text, code="share-missing", name=name)))
    lines = {finding.line for finding in found}
    plan.findings[:] = (f for f in plan.findings if f.code != "cell-empty" or f.line not in lines)
    return found


def _unit_refusal(client: Client, letters: CodeList | None, preview: Preview) -> LocalError | None:
    """Return why the list's unit cannot change, if it would."""
    if not preview.changes_unit:
        return None
    if letters is None:
        return LocalError("give --codes FILE.csv, with which the unit is kept; nothing was done")
    if others := [voter.display_name or voter.name for voter in preview.left_alone]:
        return local_error(
            f"the shares get the unit {preview.shares.unit.text or 1}, so the file must have every "
            f"member, and it lacks {listing(others)}; add them, or --remove-absent. Nothing was "
            "done",
            code="weight-unit-partial",
            unit=as_message(1, preview.shares.unit),
            names=listing(others),
        )
    try:
        units.check_unit_can_change(client)
    except LocalError as error:
        return error.with_traceback(None)
    return None


def apply_import(  # noqa: PLR0913 - the officer's answers
    client: Client,
    letters: CodeList | None,
    preview: Preview,
    recoded: Sequence[Voter] = (),
    *,
    new_people: bool | None = None,
    progress: Callable[[int], None] = lambda _: None,
) -> Imported:
    """Make the changes of a preview. Raises LocalError, before any change, if a guard refuses.

    Args:
        client: with the registrar's profile.
        letters: the code list that the preview was made with.
        preview: what the officer has seen.
        recoded: the members who get a new code; see `Preview.recoded`.
        new_people: whether the officer confirms that no new name is a corrected one. With None,
            nobody could be asked, and only a plan that `needs_answer` is refused.
        progress: called with the number of changes of the signed roll so far.
    """
    plan = preview.plan
    updater = RollUpdater(client, letters, progress)
    with updater.locked():
        _check(client, letters, preview, new_people=new_people)
        if letters is not None:
            if preview.count > MAX_BATCH_CHANGES:
                mark_import(letters, is_unfinished=True)
            preview.settings.save(letters)
            _note_exposed(letters, plan, recoded)
            preview.shares._replace(is_changing=preview.changes_unit).save(letters)
        with _replacing(client, letters, plan) as renewed:
            changes = updater.apply(replace(plan, absent=list(preview.removed)), remove=True)
        new_codes = RollChanged(PutRollBatchOutcome.DONE, 0)
        if letters is not None and recoded:  # also after a refusal: the addresses have changed
            lasting = replace_lasting(client, letters, recoded, plan)
            new_codes = lasting.lasting
            renewed += (it for it in lasting if it.name and it.outcome != Replacement.REPLACED)
        if letters is not None and plan.ended_corrections:
            end_corrections(letters, plan.ended_corrections)
        if letters is not None:
            with changing_accounts(client, letters, plan.accounts) as unlinked:
                _save_details(letters, plan, is_refused=changes.outcome != PutRollBatchOutcome.DONE)
            renewed += unlinked
            follow_roll(client, letters)  # everybody: an earlier attempt may have been killed
            _settle_unit(client, letters, preview, changes)
            if changes.outcome == PutRollBatchOutcome.DONE:
                mark_import(letters, is_unfinished=False)
    return Imported(
        changes,
        new_codes,
        find_latecomers(client, (it.name for it in (*plan.new, *(e for _, e in plan.changed)))),
        bool(plan.new or plan.renamed) and not client.get_roll_head().takes_details,
        renewed,
    )


def _save_details(letters: CodeList, plan: Plan, *, is_refused: bool) -> None:
    """Store the accounts and languages, except of new members who have not got onto the roll."""
    refused = {e.name for e in plan.new if is_refused and letters.get(e.name) is None}
    if logins := [login for login in plan.accounts if login not in refused]:
        save_accounts(letters, ((login, Stored(plan.accounts[login])) for login in logins))
    if languages := {login: tag for login, tag in plan.languages.items() if login not in refused}:
        save_languages(letters, languages)


def _settle_unit(client: Client, letters: CodeList, preview: Preview, changes: RollChanged) -> None:
    """Unmark the list if all its weights have the new unit, or all still have the former one."""
    if preview.changes_unit and changes.outcome == PutRollBatchOutcome.DONE:
        units.spread_unit(client, preview.shares.unit)
        preview.shares.save(letters)
    elif preview.changes_unit and not changes.done:
        preview.former_shares.save(letters)


def _replacing(
    client: Client, letters: CodeList | None, plan: Plan
) -> AbstractContextManager[Renewals]:
    """Replace election codes after new addresses. Lasting ones are the officer's choice."""
    if letters is None:
        return nullcontext(Renewals())
    moved = [new.name for old, new in plan.readdressed if leaves_address(old, new.email)]
    return replacing_codes(client, letters, moved)


def _without_reread_names(plan: Plan) -> Plan:
    """Keep names that an earlier release read from another column. Changing them needs codes."""
    renamed = [(old, entry) for old, entry in plan.renamed if old not in entry.aliases]
    changed = {entry.name for _, entry in (*renamed, *plan.changed, *plan.rekeyed)}
    return replace(plan, renamed=renamed, same=[e for e in plan.known if e.name not in changed])


def _refusal(
    removing: Plan, roll: Sequence[Voter], path: Path, choices: ImportChoices
) -> LocalError | None:
    if removing.wrong:
        return LocalError(f"{path}: {_count(removing.wrong, 'mistake')}; nothing was done")
    try:
        if not choices.allow_mass_removal:
            removing.check_removals([v for v in roll if v.group != sample_members.GROUP])
    except LocalError as error:
        return error.with_traceback(None)  # which would keep the roll in memory
    return None


def _check(
    client: Client, letters: CodeList | None, preview: Preview, *, new_people: bool | None
) -> None:
    plan = preview.plan
    if preview.refusal:
        raise preview.refusal
    if not new_people:
        if new_people is None and plan.needs_answer:
            raise LocalError(_unanswered(plan))
        is_unchecked = (plan.maybe_known or plan.doubts) and voting_groups(client) - preview.voting
        if is_unchecked or (new_people is not None and preview.risks_second_ballot):
            problem = "an election is under way; confirm that the new members are new people"
            raise local_error(f"{problem} with --new-people", code="import-unconfirmed")
    if letters is None and plan.new:
        raise LocalError(
            f"{_count(plan.new, 'new voter')}: give --codes FILE.csv to save their codes; "
            "nothing was done"
        )
    if letters is None and plan.renamed:
        raise LocalError(
            f"{_count(plan.renamed, 'corrected name')}: give --codes FILE.csv, which has the "
            "names for the letters; nothing was done"
        )
    if letters is None and plan.languages:
        raise LocalError("give --codes FILE.csv, with which languages are kept; nothing was done")
    if refusal := _unit_refusal(client, letters, preview):
        raise refusal
    is_outdated = share_settings(letters) != preview.former_shares
    if letters is not None and (is_outdated or replaced_values(letters) != preview.replaced):
        problem = "a member has been corrected since your list was checked; nothing was done"
        raise local_error(problem, code="import-outdated")


def _unanswered(plan: Plan) -> str:
    half_matches = plan.half_matches
    entries = {it.line: it for it in (*(each.entry for each in half_matches), *plan.replacing)}
    names = listing((each.display_name for each in entries.values()), 5)
    ways = "for the same person, first correct the voter with `quorate roll edit`"
    if not all(each.voter for each in (*plan.missing, *(it.person for it in half_matches))):
        ways += " (after adding a removed one again under the former name)"
    if plan.replacing or not all(each.is_assumed for each in half_matches):
        ways += "; --new-people confirms that the new names are other people"
    if any(each.is_assumed for each in half_matches):
        ways += (
            "; with --new-people a known name stays that voter, so add a namesake with "
            "`quorate roll add --namesake`"
        )
    return (
        f"an election or a meeting is unfinished, and somebody could get a second ballot "
        f"({names}); {ways}; nothing was done"
    )


def _note_exposed(letters: CodeList, plan: Plan, recoded: Sequence[Voter]) -> None:
    """Store whose codes are to go. Once their addresses have changed, no plan would find them."""
    name = letters.rows.name
    chosen = {voter.name for voter in recoded}
    rows = ((name, each.name, each.public_key) for each in plan.exposed if each.name in chosen)
    with letters.saving(), letters.store.transaction() as database:
        database.execute("DELETE FROM exposed_codes WHERE list = ?", (name,))
        database.executemany("INSERT INTO exposed_codes VALUES (?, ?, ?)", rows)


def _still_exposed(letters: CodeList, removing: Plan, roll: Sequence[Voter]) -> list[Voter]:
    """Return the further voters who still have a code that the last import was to replace."""
    sql = "SELECT login, public_key FROM exposed_codes WHERE list = ?"
    keys = dict(letters.store.query(sql, (letters.rows.name,)))
    for voter in (*removing.exposed, *removing.absent):
        keys.pop(voter.name, None)
    return [voter for voter in roll if keys.get(voter.name) == voter.public_key] if keys else []


def _count(items: Sequence[object], what: str) -> str:
    return f"{len(items):,} {what}{'' if len(items) == 1 else 's'}"
