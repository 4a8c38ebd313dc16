"""Imports a member list: `preview_import` changes nothing, and `apply_import` does what it showed.

Rule 1. `apply_import` enforces every guard. A preview has them as data, to show and to ask about.
        `import_choices` has the questions.
Rule 2. Nobody is removed, and no correction by hand is undone, unless the officer chooses that.
Rule 3. After an interruption, importing the same list again finishes the work with the same codes.

A code is *exposed* if it was sent to an address that the file replaces.
"""

from collections import Counter
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager, nullcontext, suppress
from dataclasses import dataclass, field, replace
from datetime import date, datetime
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple
from zoneinfo import ZoneInfo

from quorate_client import Client, LocalError, NotDone, PutRollBatchOutcome, RollChanged
from quorate_client.api.roll import MAX_BATCH_CHANGES
from quorate_client.errors import local_error
from quorate_client.files.io import read_toml
from quorate_common import sample_members
from quorate_common.messages import Message
from quorate_counting.display import quoted
from quorate_counting.formats.model import listing
from quorate_counting.formats.readings import Reading
from quorate_counting.formats.table import Row
from quorate_counting.shares import WeightUnit
from quorate_office.roll import intents
from quorate_office.roll.accounts import (
    Stored,
    comparable_accounts,
    record_new_accounts,
    save_accounts,
    stored_accounts,
)
from quorate_office.roll.apply import (
    RollUpdater,
    open_elections,
    removed_while_voting,
    voting_groups,
)
from quorate_office.roll.columns import find_column
from quorate_office.roll.corrections import Replaced, end_corrections, replaced_values
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.csv_import import ListOptions, WholeList, read_with_readings
from quorate_office.roll.electorates.announced import Replaced as Replacement
from quorate_office.roll.electorates.upkeep import (
    Renewal,
    Renewals,
    follow_roll,
    replace_lasting,
    replacing_codes,
)
from quorate_office.roll.entries import Entry, FormerMember
from quorate_office.roll.exposed_codes import note_exposed, still_exposed
from quorate_office.roll.filters import TODAY
from quorate_office.roll.findings import Finding
from quorate_office.roll.import_choices import DayNeededError, ImportChoices, Questions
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
from quorate_office.roll.roll_copy import RollCopy, in_pages
from quorate_office.roll.shares import units
from quorate_office.roll.shares.column import ColumnScale
from quorate_office.roll.shares.reading import Scale, as_message
from quorate_office.roll.shares.units import ShareSettings, share_settings
from quorate_office.roll.unfinished_import import import_warnings, mark_import
from quorate_office.store.schema.documents import SETTINGS_FILE
from quorate_proto.v1.roll_pb2 import Voter

_PAGE_SIZE = 1000
_NOTHING_REMEMBERED = Remembered({}, [], [])


class MemberList(NamedTuple):
    """A file, and how to read it. `path` appears in errors."""

    content: bytes
    path: Path
    options: ListOptions = ListOptions()


class FilteredLine(NamedTuple):
    """A line that a filter leaves out, with the heading and the cell that do so."""

    name: str
    column: str
    cell: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Preview:
    """The changes that an import would make, with its warnings.

    Attributes:
        choices: the choices that it was made with.
        plan: the differences, errors and notes.
        removed: the voters of `plan.absent` who would be removed.
        refusal: why it cannot be applied: the list has errors, or removes too many.
        open_elections: the elections in which a member who changes groups may gain or lose a vote.
        voting: the groups of the unfinished elections and meetings.
        without_code: members who stay, and whose valid code is not in the code list.
        settings: the columns and filters to remember for the next import.
        replaced: the corrections by hand that the plan knows of.
        shares: the unit of the plan's weights, and whether lines were added up.
        former_shares: the same, as the store has them now.
        total_weight: the sum of the weights in the file.
        roll_weight: the sum of all members' weights after the import.
        filtered: the lines that a filter leaves out.
        is_resumed: whether an earlier import was killed, so that this one has work to finish.
        readings: how the values of the file's columns were read.
        reused: the columns and filters that were added from the last import.
        lost_columns: the headings that the last import used, if their loss may matter.
        former: the lines of those who have left or died, about whom nobody has decided.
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
    filtered: Sequence[FilteredLine] = ()
    is_resumed: bool = False
    readings: Sequence[Reading] = ()
    reused: Remembered = _NOTHING_REMEMBERED
    lost_columns: Sequence[str] = ()
    former: Sequence[FormerMember] = ()

    def with_choices(self, **choices: Any) -> "Preview":  # noqa: ANN401 - fields of `ImportChoices`
        """Return it with further choices. They must be of those that do not change the plan."""
        return replace(self, choices=replace(self.choices, **choices))

    @property
    def questions(self) -> Questions:
        """The questions that its choices leave open."""
        is_removal_open = self.choices.remove_left_out is None and not self.removed
        return Questions(
            lost_columns=self.lost_columns,
            former=self.former,
            doubts=self.plan.doubts,
            left_out=self.plan.left_out if is_removal_open else (),
            maybe_known=() if self.choices.new_people else self._maybe_voting,
        )

    @property
    def changes_unit(self) -> bool:
        """Whether it gives the list another unit, or finishes doing so."""
        return self.shares.unit != self.former_shares.unit or self.former_shares.is_changing

    @property
    def has_weights(self) -> bool:
        """Whether the file has a column of weights that gives anybody more than one vote."""
        has_several_votes = any(entry.weight > 1 for entry in (*self.plan.new, *self.plan.known))
        return "weight" in self.plan.columns and (has_several_votes or bool(self.shares.unit))

    @property
    def risks_second_ballot(self) -> bool:
        """Whether a new name may be that of a member who can vote now. Ask the officer."""
        return bool(self._maybe_voting)

    @property
    def _maybe_voting(self) -> list[str]:
        """The names on such lines, except those of the doubts, which have their own question."""
        plan = self.plan
        misspelt = {finding.line for finding in plan.findings if finding.code == "maybe-renamed"}
        entries = [match.entry for match in plan.half_matches] + plan.replacing
        for entry in plan.maybe_known:
            if entry.line in misspelt and entry.group in self.voting:
                entries.append(entry)
        names = {entry.line: entry.display_name for entry in entries}
        for doubt in plan.doubts:
            names.pop(doubt.entry.line, None)
        return list(names.values())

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
        """The voters of `plan.absent` who stay on the roll."""
        removed = {voter.name for voter in self.removed}
        return [voter for voter in self.plan.absent if voter.name not in removed]

    @property
    def used_headings(self) -> set[str]:
        """The headings of the columns that are read, or that leave out some line."""
        headings = {line.column for line in self.filtered}
        for titles in self.plan.columns.values():
            headings.update(titles)
        return headings

    def only_adds_removals(self, earlier: "Preview") -> bool:
        """Return whether it differs from an earlier preview only in whom it removes."""
        # `exposed` leaves out those who are removed, so it may differ too.
        has_same_plan = replace(self.plan, exposed=[]) == replace(earlier.plan, exposed=[])
        return has_same_plan and self.voting == earlier.voting and self.shares == earlier.shares

    @property
    def recoded(self) -> list[Voter]:
        """The members who get a new lasting code, each once."""
        voters = list[Voter]()
        if self.choices.replace_missing_codes:
            voters += self.without_code
        if not self.choices.keep_codes:
            voters += self.plan.exposed
        return list({voter.name: voter for voter in voters}.values())


class Imported(NamedTuple):
    """The outcome of an import.

    Attributes:
        changes: the signed roll's answer. Corrected names and addresses apply even if it refuses.
        new_codes: its answer to the replacement of lasting codes.
        latecomers: new and moved members who cannot vote in an election that is under way.
        renewed: what became of the codes of those whose address or account has changed.
    """

    changes: RollChanged
    new_codes: RollChanged
    latecomers: Sequence[Latecomers]
    renewed: Sequence[Renewal] = ()

    def logins_with_new_code(self, recoded: Sequence[Voter]) -> set[str]:
        """Return the members who must be sent a new code. `recoded` is the preview's."""
        logins = Renewals(self.renewed).logins
        if self.new_codes.done:
            logins.update(voter.name for voter in recoded)
        return logins


def _last_settings(codes: CodeList | None, file: MemberList) -> Remembered:
    """Return the columns and filters of the last such import that the file's options lack."""
    earlier = [] if codes is None else earlier_settings(codes)
    has_settings = any(last.named or last.filters or last.seen for last in earlier)
    if codes is not None and has_settings:
        content, path, options = file
        with suppress(LocalError):  # the preview explains it
            overview = inspect_member_list(
                content,
                path,
                encoding=options.encoding,
                sheet=options.sheet,
                has_headings=options.has_headings,
                today=options.today,
            )
            return recall(codes, overview).beyond(options)
    return _NOTHING_REMEMBERED


def _today_in(folder: Path) -> date:
    """Return the day in the time zone of a folder's organisation, or else of this machine."""
    path = folder / SETTINGS_FILE  # `organisation` is a higher layer
    zone = read_toml(path).get("time_zone") if path.exists() else None
    try:
        return datetime.now(ZoneInfo(zone) if zone else None).date()
    except (KeyError, ValueError, OSError, TypeError):
        raise LocalError(f"{path}: time_zone: {zone!r} is not a time zone") from None


def preview_import(
    client: Client, codes: CodeList | None, file: MemberList, choices: ImportChoices
) -> Preview:
    """Compare a list with the roll. Raises LocalError if it cannot be read or filtered at all."""
    if file.options.today is None:
        today = _today_in(Path() if codes is None else codes.path.parent)
        file = file._replace(options=replace(file.options, today=today))
    former_shares = share_settings(codes)
    reused = _last_settings(codes, file) if choices.reuse else _NOTHING_REMEMBERED
    comparisons = [condition for condition in reused.filters if condition.comparison]
    if any(condition.value != TODAY for condition in comparisons):
        raise DayNeededError(comparisons)
    options = _with_stored_shares(reused.added_to(file.options), former_shares)
    member_list, readings, roll = _read_list_and_roll(
        client, codes, file._replace(options=options), former_shares
    )
    entries = member_list.entries
    replaced = {} if codes is None else replaced_values(codes)
    is_first_import = not roll and (codes is None or not codes.exists)
    voting = frozenset[str]() if is_first_import else voting_groups(client)
    plan = _make_plan(
        client, codes, member_list, roll, choices=choices, replaced=replaced, voting=voting
    )

    removed = _chosen_removals(plan, choices)
    plan_with_removals = replace(plan, absent=removed)
    if codes is not None:
        handled = {voter.name for voter in (*plan.exposed, *removed)}
        plan.exposed.extend(
            voter for voter in still_exposed(codes, roll) if voter.name not in handled
        )

    unit = member_list.shares.scale.unit
    scale = _settle_scale(plan, member_list.shares, former_shares, roll, removed)
    changes_unit = unit != former_shares.unit or former_shares.is_changing
    _report_missing_shares(plan, unit, changes_unit=changes_unit)
    shares = ShareSettings(
        unit=unit,
        sums=bool(options.sums_weights),
        decimal_mark=options.decimal_mark or scale.mark,
        whole=scale.whole,
    )
    preview = Preview(
        choices=choices,
        plan=plan,
        removed=removed,
        refusal=_refusal(plan_with_removals, roll, file.path, choices),
        open_elections=list(open_elections(client, plan.moved)),
        voting=voting,
        without_code=RollUpdater(client, codes).without_code(plan_with_removals, roll, remove=True),
        settings=ImportSettings.of(entries, options),
        replaced=replaced,
        shares=shares,
        former_shares=former_shares,
        total_weight=sum(entry.weight for entry in entries.voters),
        roll_weight=scale.total,
        filtered=[
            FilteredLine(entry.name, *entries.reasons[entry.line]) for entry in entries.left_out
        ],
        is_resumed=bool(import_warnings(codes)),
        readings=readings,
        reused=reused,
        lost_columns=_lost_columns(reused, file.options, plan),
        former=_undecided_former(entries.former, plan, reused, choices),
    )
    return replace(preview, refusal=preview.refusal or _unit_refusal(client, codes, preview))


def _lost_columns(reused: Remembered, given: ListOptions, plan: Plan) -> Sequence[str]:
    """Return the last import's headings that the file lacks, unless that cannot matter."""
    has_only_latecomers = not plan.known
    unread = set(reused.added).difference(*plan.columns.values())
    if has_only_latecomers or not (plan.new or unread):
        return ()
    named = [*given.named.values(), *(condition.column for condition in given.filters)]
    added = Row(0, list(reused.added))
    if any(find_column(added, title) is not None for title in named if title):
        return ()  # the options name the column that has taken its place
    return reused.missing


def _undecided_former(
    former: Sequence[FormerMember], plan: Plan, reused: Remembered, choices: ImportChoices
) -> list[FormerMember]:
    """Return those to ask about. The question takes the place of the plan's notes on them."""
    if choices.keep_former:
        return []
    undecided = [member for member in former if not reused.has_chosen(member)]
    lines = {member.line for member in undecided}
    plan.findings[:] = [
        finding
        for finding in plan.findings
        if finding.code != "member-lapsed" or finding.line not in lines
    ]
    return undecided


def _with_stored_shares(options: ListOptions, stored: ShareSettings) -> ListOptions:
    """Return the options, with the last import's unit and summing where they leave those open."""
    return replace(
        options,
        weight_unit=stored.unit if options.weight_unit is None else options.weight_unit,
        sums_weights=stored.sums if options.sums_weights is None else options.sums_weights,
    )


def _read_list_and_roll(
    client: Client, codes: CodeList | None, file: MemberList, stored: ShareSettings
) -> tuple[WholeList, Sequence[Reading], list[Voter]]:
    """Read the file, and then the roll. Only shares may need the roll while the file is read."""

    @cache
    def read_roll() -> list[Voter]:
        if codes is not None:
            intents.settle_if_idle(client, codes)
        return client.list_voters(page_size=_PAGE_SIZE)

    def find_scale() -> Scale:
        if stored.is_changing:  # the roll may have weights of two units
            return stored.scale({})
        return stored.scale(Counter(_weights_by_login(read_roll()).values()))

    options = replace(file.options, find_scale=find_scale)
    member_list, readings = read_with_readings(file.content, file.path, options)
    roll = read_roll()
    read_roll.cache_clear()
    return member_list, readings, roll


def _make_plan(  # noqa: PLR0913 - what the preview keeps too
    client: Client,
    codes: CodeList | None,
    member_list: WholeList,
    roll: Sequence[Voter],
    *,
    choices: ImportChoices,
    replaced: Replaced,
    voting: frozenset[str],
) -> Plan:
    """Return the differences between the file and the roll, with accounts and languages."""
    accounts = member_list.accounts
    known_accounts = stored_accounts(codes) if codes is not None and accounts else {}
    letters = () if codes is None else codes
    plan = compare(
        member_list.entries,
        roll,
        letters=letters,
        group=choices.group,
        only_new=choices.only_new,
        answers=choices.answers,
        replaced=replaced,
        undo_corrections=choices.undo_corrections,
        accounts=comparable_accounts(accounts, known_accounts) if known_accounts else None,
        voting=voting,
        is_whole=choices.remove_absent and bool(voting),
        find_leavers=lambda: removed_while_voting(client, letters),
    )
    if codes is None:
        plan = _without_reread_names(plan)
    elif accounts:
        compare_accounts(plan, accounts, known_accounts, undo_corrections=choices.undo_corrections)
    if "language" in plan.columns:
        compare_languages(plan, stored_languages(codes), undo=choices.undo_corrections)
    return plan


def _chosen_removals(plan: Plan, choices: ImportChoices) -> list[Voter]:
    if choices.remove_absent:
        return plan.absent
    return list(plan.left_out) if choices.remove_left_out else []


def _weights_by_login(roll: Sequence[Voter]) -> dict[str, int]:
    return {voter.name: voter.weight or 1 for voter in roll if voter.group != sample_members.GROUP}


def _settle_scale(
    plan: Plan,
    column: ColumnScale,
    former: ShareSettings,
    roll: Sequence[Voter],
    removed: Sequence[Voter],
) -> Scale:
    """Return the list's scale after the import. Shares that are still unclear become errors."""
    has_shares = any(column.scale) or column.doubts or former.unit or former.whole
    if not has_shares:
        return former.scale({})
    weights = _weights_by_login(roll)
    for voter in removed:
        weights.pop(voter.name, None)
    with_weight = [entry for entry in (*plan.known, *plan.new) if entry.weight]
    old_and_new = {
        entry.line: (weights[entry.name], entry.weight)
        for entry in with_weight
        if entry.name in weights
    }
    has_everybody = len(old_and_new) == len(weights)
    scale, doubts = column.settle(former.scale({}), old_and_new, has_everybody=has_everybody)
    plan.findings.extend(doubts)
    weights.update((entry.name, entry.weight) for entry in with_weight)
    return scale._replace(total=sum(weights.values()))


def _report_missing_shares(plan: Plan, unit: WeightUnit, *, changes_unit: bool) -> None:
    """Add an error for each member who needs a share, and has none in the file."""
    entries = list[Entry]()
    if unit:  # a new member would get the weight 1, which is the smallest share
        entries += plan.new
    if changes_unit:  # a known member would keep a weight of the former unit
        entries += plan.known
    wrong_lines = {finding.line for finding in plan.wrong}
    errors = list[Finding]()
    for entry in entries:
        if not entry.weight and entry.line not in wrong_lines:
            name = entry.display_name
            text = f"{quoted(name)} has no share; fill it in, or add --map weight=COLUMN"
            errors.append(Finding(entry.line, Message(text, code="share-missing", name=name)))

    # The errors take the place of the notes that a default applies.
    error_lines = {error.line for error in errors}
    plan.findings[:] = [
        finding
        for finding in plan.findings
        if finding.code != "cell-empty" or finding.line not in error_lines
    ]
    plan.findings.extend(errors)


def _unit_refusal(client: Client, codes: CodeList | None, preview: Preview) -> LocalError | None:
    """Return why the list's unit cannot change, if it would."""
    if not preview.changes_unit:
        return None
    if codes is None:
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


def apply_import(
    client: Client,
    codes: CodeList | None,
    preview: Preview,
    *,
    progress: Callable[[int], None] = lambda _: None,
) -> Imported:
    """Make the changes of a preview. Raises LocalError, before any change, if a guard refuses.

    Args:
        client: with the registrar's profile.
        codes: the code list that the preview was made with.
        preview: what the officer has seen, and has chosen.
        progress: called with the number of changes of the signed roll so far.
    """
    plan = preview.plan
    recoded = preview.recoded
    updater = RollUpdater(client, codes, progress)
    with updater.locked():
        _check_answered(client, preview)
        _check_applicable(client, codes, preview)
        if codes is not None:
            _prepare_store(codes, preview)
        with _replacing_election_codes(client, codes, preview) as renewed:
            changes = updater.apply(replace(plan, absent=list(preview.removed)), remove=True)
        new_codes = RollChanged(PutRollBatchOutcome.DONE, 0)
        if codes is not None:
            if recoded:  # also after a refusal: the addresses have changed
                lasting = replace_lasting(client, codes, recoded, plan)
                new_codes = lasting.lasting
                renewed += _unreplaced_in_elections(lasting)
            renewed += _finish_store(client, codes, preview, changes)
            if preview.count > MAX_BATCH_CHANGES:  # otherwise the desk's next page would wait
                with suppress(NotDone):
                    RollCopy(client, codes.rows, client.get_roll_head()).catch_up()

    new_or_moved = [entry.name for entry in plan.new]
    new_or_moved += [entry.name for _, entry in plan.changed]
    return Imported(
        changes=changes,
        new_codes=new_codes,
        latecomers=find_latecomers(client, new_or_moved),
        renewed=renewed,
    )


def _prepare_store(codes: CodeList, preview: Preview) -> None:
    """Store what a repeated import needs to know, before the first change (rule 3)."""
    if preview.count > MAX_BATCH_CHANGES:
        mark_import(codes, is_unfinished=True)
    # A file that only lacks the last import's columns must not make the next one forget them.
    settings = preview.settings
    if settings.named or settings.filters or not preview.reused.missing:
        settings.save(codes)
    if not preview.choices.keep_codes:
        note_exposed(codes, preview.plan.exposed)
    record_new_accounts(codes, preview.plan.accounts)  # now, while new members are not listed yet
    preview.shares._replace(is_changing=preview.changes_unit).save(codes)


def _unreplaced_in_elections(renewals: Renewals) -> list[Renewal]:
    return [
        renewal for renewal in renewals if renewal.name and renewal.outcome != Replacement.REPLACED
    ]


def _finish_store(
    client: Client, codes: CodeList, preview: Preview, changes: RollChanged
) -> Renewals:
    """Store the rest after the roll has answered. Returns the codes replaced for new accounts."""
    plan = preview.plan
    is_done = changes.outcome == PutRollBatchOutcome.DONE
    if plan.ended_corrections:
        end_corrections(codes, plan.ended_corrections)
    with changing_accounts(client, codes, plan.accounts) as renewals:
        _save_details(codes, plan, is_refused=not is_done)
    follow_roll(client, codes)  # for everybody: an earlier attempt may have been killed
    if preview.changes_unit:
        _settle_unit(client, codes, preview, changes)
    if is_done:
        mark_import(codes, is_unfinished=False)
    return renewals


def _save_details(codes: CodeList, plan: Plan, *, is_refused: bool) -> None:
    """Store the accounts and languages, except of new members who have not got onto the roll."""
    refused = set[str]()
    if is_refused:
        refused = {entry.name for entry in plan.new if codes.get(entry.name) is None}
    if logins := [login for login in plan.accounts if login not in refused]:
        save_accounts(codes, ((login, Stored(plan.accounts[login])) for login in logins))
    if languages := {login: tag for login, tag in plan.languages.items() if login not in refused}:
        save_languages(codes, languages)


def _settle_unit(client: Client, codes: CodeList, preview: Preview, changes: RollChanged) -> None:
    """End a change of unit if all weights have the new unit, or all still have the former one."""
    if changes.outcome == PutRollBatchOutcome.DONE:
        units.spread_unit(client, preview.shares.unit)
        preview.shares.save(codes)
    elif not changes.done:
        preview.former_shares.save(codes)


def _replacing_election_codes(
    client: Client, codes: CodeList | None, preview: Preview
) -> AbstractContextManager[Renewals]:
    """Replace the election codes of those who get a new address."""
    if codes is None:
        return nullcontext(Renewals())
    if preview.choices.keep_codes:
        return replacing_codes(client, codes, ())
    plan = preview.plan
    addresses = list(plan.readdressed)
    # A member who returns may still have a code in an election that is under way.
    new = {entry.name: entry for entry in plan.new if entry.email}
    for logins in in_pages(new):
        addresses += [(old.email, new[login]) for login, old in codes.get_all(logins).items()]
    moved = [entry.name for former, entry in addresses if leaves_address(former, entry.email)]
    return replacing_codes(client, codes, moved)


def _without_reread_names(plan: Plan) -> Plan:
    """Keep names that an earlier release read from another column. Changing them needs codes."""
    renamed = [(former, entry) for former, entry in plan.renamed if former not in entry.aliases]
    changed = {entry.name for _, entry in (*renamed, *plan.changed, *plan.rekeyed)}
    same = [entry for entry in plan.known if entry.name not in changed]
    return replace(plan, renamed=renamed, same=same)


def _refusal(
    plan: Plan, roll: Sequence[Voter], path: Path, choices: ImportChoices
) -> LocalError | None:
    """Return why a plan cannot be applied. Its `absent` voters are those to be removed."""
    if plan.wrong:
        return LocalError(f"{path}: {_count(plan.wrong, 'mistake')}; nothing was done")
    if choices.allow_mass_removal:
        return None
    try:
        plan.check_removals([voter for voter in roll if voter.group != sample_members.GROUP])
    except LocalError as error:
        return error.with_traceback(None)  # which would keep the roll in memory
    return None


def _check_answered(client: Client, preview: Preview) -> None:
    """Raise the preview's refusal, or LocalError if a question is open."""
    if preview.refusal:
        raise preview.refusal
    preview.questions.require_none()
    is_unconfirmed = preview.plan.maybe_known and not preview.choices.new_people
    # A vote that has begun since the preview was not considered in it.
    if is_unconfirmed and voting_groups(client) - preview.voting:
        problem = "an election is under way; confirm that the new members are new people"
        raise local_error(f"{problem} with --new-people", code="import-unconfirmed")


def _check_applicable(client: Client, codes: CodeList | None, preview: Preview) -> None:
    """Raise LocalError if the changes need a code list, or the preview is out of date."""
    plan = preview.plan
    if codes is None and plan.new:
        raise LocalError(
            f"{_count(plan.new, 'new voter')}: give --codes FILE.csv to save their codes; "
            "nothing was done"
        )
    if codes is None and plan.renamed:
        raise LocalError(
            f"{_count(plan.renamed, 'corrected name')}: give --codes FILE.csv, which has the "
            "names for the letters; nothing was done"
        )
    if codes is None and plan.languages:
        raise LocalError("give --codes FILE.csv, with which languages are kept; nothing was done")
    if refusal := _unit_refusal(client, codes, preview):
        raise refusal
    is_outdated = share_settings(codes) != preview.former_shares
    if codes is not None and (is_outdated or replaced_values(codes) != preview.replaced):
        problem = "a member has been corrected since your list was checked; nothing was done"
        raise local_error(problem, code="import-outdated")


def _count(items: Sequence[object], noun: str) -> str:
    ending = "" if len(items) == 1 else "s"
    return f"{len(items):,} {noun}{ending}"
