"""The import plan: the changes that make the roll match a file.

`matching` finds the lines that are voters already. A voter who is not in the file stays on the
roll, unless removal is requested. A corrected name changes only the display name.
"""

import unicodedata
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from dataclasses import dataclass, field
from functools import cache

from quorate_client import LocalError
from quorate_common import sample_members
from quorate_common.messages import Message
from quorate_counting.display import quoted
from quorate_office.roll.accounts import Stored, account_key, check_shared
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.columns import ACCOUNT
from quorate_office.roll.corrections import (
    Correction,
    Replaced,
    as_listed,
    compare_corrections,
    with_corrections,
)
from quorate_office.roll.entries import Entries, Entry, without_leading_zeros
from quorate_office.roll.findings import Finding, note
from quorate_office.roll.matching import (
    Doubt,
    HalfMatch,
    Matcher,
    Person,
    assumed_same,
    find_renamed,
    interchangeable,
    known_people,
    leaves_address,
    whole_groups,
    with_login_ids,
)
from quorate_office.roll.similarity import are_similar
from quorate_proto.signing.confusables import tidy, visual_form
from quorate_proto.v1.roll_pb2 import Voter

DEFAULT_GROUP = "members"


@dataclass(frozen=True, slots=True)
class Plan:
    """The difference between a file and the roll. Each entry's `name` is a login id.

    A list of pairs has the former state first, and then the file's entry.
    """

    new: list[Entry] = field(default_factory=list[Entry])
    changed: list[tuple[Voter, Entry]] = field(default_factory=list[tuple[Voter, Entry]])
    """Voters with a new group or weight."""
    rekeyed: list[tuple[Voter, Entry]] = field(default_factory=list[tuple[Voter, Entry]])
    """Voters with new keys of their own."""
    same: list[Entry] = field(default_factory=list[Entry])
    absent: list[Voter] = field(default_factory=list[Voter])
    """Voters who are on the signed roll, and not in the file."""
    findings: list[Finding] = field(default_factory=list[Finding])
    columns: Mapping[str, Sequence[str]] = field(default_factory=dict[str, Sequence[str]])
    """The headings that each field was read from."""
    emails: dict[str, str] = field(default_factory=dict[str, str])
    """The addresses in the file by login id, for the code list."""
    renamed: list[tuple[str, Entry]] = field(default_factory=list[tuple[str, Entry]])
    """Voters with a new display name."""
    readdressed: list[tuple[str, Entry]] = field(default_factory=list[tuple[str, Entry]])
    """Voters in the code list with a new address."""
    renumbered: list[tuple[str, Entry]] = field(default_factory=list[tuple[str, Entry]])
    """Voters in the code list with a new member number."""
    maybe_known: list[Entry] = field(default_factory=list[Entry])
    """New voters who may be absent ones under a corrected name, and would get a second ballot."""
    known: list[Entry] = field(default_factory=list[Entry])
    """All who are in the file and on the signed roll, changed or not."""
    exposed: list[Voter] = field(default_factory=list[Voter])
    """Voters whose code may have been sent to an address that the file replaces."""
    doubts: list[Doubt] = field(default_factory=list[Doubt])
    """Lines that agree with somebody only in part, and that the officer has yet to answer."""
    left_out: list[Voter] = field(default_factory=list[Voter])
    """The `absent` voters whose line is in the file, and does not pass the filters."""
    by_hand: list[Correction] = field(default_factory=list[Correction])
    """Corrections by hand that the file lacks. They stay, unless the officer chose otherwise."""
    ended_corrections: list[tuple[str, str]] = field(default_factory=list[tuple[str, str]])
    """The login ids and fields for which the file counts again."""
    accounts: dict[str, str] = field(default_factory=dict[str, str])
    """The accounts to store, by login id."""
    other_account: list[tuple[str, Entry]] = field(default_factory=list[tuple[str, Entry]])
    """Known voters with a new account."""
    half_matches: list[HalfMatch] = field(default_factory=list[HalfMatch])
    """Lines that need the officer's answer, because an election or a meeting is unfinished."""
    replacing: list[Entry] = field(default_factory=list[Entry])
    """New names of a whole list that need the answer too, because each may be one of `missing`."""
    missing: list[Person] = field(default_factory=list[Person])
    """Absent voters, and those who were removed during an unfinished election or meeting."""
    languages: dict[str, str] = field(default_factory=dict[str, str])
    """The languages to store, by login id."""
    other_language: list[tuple[str, Entry]] = field(default_factory=list[tuple[str, Entry]])
    """Known voters with a new language."""

    @property
    def needs_answer(self) -> bool:
        """Whether a script must say that the new names are new people."""
        return bool(self.half_matches or self.replacing)

    def count(self, *, remove: bool) -> int:
        """Return the number of changes. With `remove`, the absent voters are among them."""
        removals = len(self.absent) if remove else 0
        return len(self.new) + self.updates + removals

    @property
    def updates(self) -> int:
        """The number of changes of voters who stay on the roll, signed or not."""
        return len(self.changed) + len(self.rekeyed) + self.corrections

    @property
    def corrections(self) -> int:
        """The number of changes that are not signed, and so are possible during a freeze."""
        return (
            len(self.renamed)
            + len(self.readdressed)
            + len(self.renumbered)
            + len(self.other_account)
            + len(self.other_language)
        )

    @property
    def wrong(self) -> list[Finding]:
        """The errors, which prevent the import."""
        return [finding for finding in self.findings if finding.wrong]

    @property
    def moved(self) -> set[str]:
        """The groups that voters leave or join."""
        groups = set[str]()
        for voter, entry in self.changed:
            if entry.group and entry.group != voter.group:
                groups |= {voter.group, entry.group}
        return groups

    def check_removals(self, roll: Sequence[Voter]) -> None:
        """Raise LocalError if most voters would be removed, as by a truncated file.

        A removed voter needs a new letter to return.
        """
        absent = len(self.absent)
        signed = sum(1 for voter in roll if voter.number)
        if absent > signed / 2:
            raise LocalError(
                Message(
                    f"{absent:,} of {signed:,} voters are not in the file and would be "
                    "removed; check that the file is complete, or confirm with "
                    "--allow-mass-removal; "
                    "nothing was done",
                    code="removes-most-voters",
                    absent=absent,
                    total=signed,
                )
            )


def compare(  # noqa: PLR0913 - the officer's choices
    entries: Entries,
    roll: Sequence[Voter],
    *,
    letters: Iterable[Letter] = (),
    group: str = "",
    only_new: bool = False,
    answers: Mapping[int, str] | None = None,
    replaced: Replaced | None = None,
    undo_corrections: bool = False,
    accounts: Mapping[int | str, str] | None = None,
    voting: AbstractSet[str] = frozenset(),
    is_whole: bool = False,
    find_leavers: Callable[[], AbstractSet[str]] = frozenset,
) -> Plan:
    """Return the plan that makes the roll match the file.

    Args:
        entries: the voters in the file.
        roll: the voters in the cluster.
        letters: the code list. Without it, voters are recognised only by name and roll number.
        group: the default group of new voters. Without it, a list that has no groups joins
            `DEFAULT_GROUP`, unless the roll has others.
        only_new: whether a voter who is already on the roll is an error.
        answers: the answers to the plan's `doubts`, by line: a login id, or "" for another person.
        replaced: the values that were corrected by hand.
        undo_corrections: whether the file brings such values back.
        accounts: the result of `comparable_accounts`.
        voting: the groups of the unfinished elections and meetings.
        is_whole: whether the officer says that the file has everybody.
        find_leavers: gives the login ids of those who were removed during these votes.
    """
    if group != sample_members.GROUP:  # no list of real members has the samples
        roll = [voter for voter in roll if voter.group != sample_members.GROUP]
    plan = Plan(findings=list(entries.findings), columns=entries.columns)
    uses_default = not group and _has_only_default_group(entries, roll)
    if uses_default:
        group = DEFAULT_GROUP

    # 1. Find out who is who, and give every line its login id and its group.
    people = known_people(roll, _sharing_texts(letters, entries.voters))
    replaced = replaced or {}
    matcher = _match(entries, people, replaced, answers, accounts)
    plan.doubts.extend(matcher.unanswered.values())
    identified = with_login_ids(entries.voters, matcher.found, people)
    voters = list(_with_groups(identified, roll, tidy(group)))
    plan.findings.extend(_unused_answers(voters, answers or {}, plan.doubts))
    _keep_corrections(plan, entries.voters, voters, matcher.found, replaced, undo=undo_corrections)

    # 2. Sort the lines into errors, new voters and known ones.
    on_roll = _RollIndex(people, voters)
    for index, entry in enumerate(voters):
        doubt = matcher.unanswered.get(index)
        if doubt and doubt.has_known_name and not doubt.assumed:  # it is neither new nor known
            continue
        person = matcher.found.get(index)
        plan.findings.extend(_empty_cells(entries.voters[index], entries.columns, person, group))
        if conflict := on_roll.conflict(entry, only_new=only_new):
            plan.findings.append(Finding(entry.line, conflict))
        elif voter := on_roll.signed_voter(entry.name):
            _add_known(plan, matcher.found[index], voter, entry)
        else:
            plan.new.append(entry)
    if uses_default and plan.new:
        text = f"the list has no groups, so new voters join {quoted(group)}; see --group"
        plan.findings.append(note(0, Message(text, code="group-default", group=group)))
    plan.emails.update((entry.name, entry.email) for entry in voters if entry.email)

    # 3. Find the voters whom the file lacks.
    not_in_file = on_roll.take_all_except(voters)
    plan.absent.extend(voter for voter in not_in_file if voter.number)
    plan.left_out.extend(_left_out(entries.left_out, plan.absent, people, replaced))

    # 4. Find the new names that may be voters already, who would get a second ballot.
    doubtful_lines = {doubt.entry.line for doubt in plan.doubts}
    asked_lines = doubtful_lines.union(answers or ())
    unasked = [entry for entry in plan.new if entry.line not in asked_lines]
    near_misses = list(find_renamed(unasked, not_in_file))
    plan.findings.extend(near_misses)
    if voting:
        plan.half_matches.extend(matcher.half_matches(voters, voting))
    unsure_lines = doubtful_lines | {finding.line for finding in near_misses}
    unsure_lines.update(match.entry.line for match in plan.half_matches)
    if plan.new and people:
        unsure_lines |= _add_replacing(plan, people, voting, find_leavers, is_whole=is_whole)
    plan.maybe_known.extend(entry for entry in plan.new if entry.line in unsure_lines)

    plan.findings.sort(key=lambda finding: finding.line)
    return plan


def _unused_answers(
    entries: Sequence[Entry], answers: Mapping[int, str], doubts: Sequence[Doubt]
) -> Iterator[Finding]:
    """Report each line that the officer says is a member, and that would be somebody else."""
    if not answers:
        return
    logins = {entry.line: entry.name for entry in entries}
    doubtful_lines = {doubt.entry.line for doubt in doubts}
    for line, login in answers.items():
        if login and login != logins.get(line) and line not in doubtful_lines:
            message = Message(
                f"this line cannot be taken for {quoted(login)}; check --person, or first correct "
                "the member with `quorate roll edit`",
                code="answer-unused",
                other=login,
            )
            yield Finding(line, message)


def _has_only_default_group(entries: Entries, roll: Sequence[Voter]) -> bool:
    """Return whether the file has no groups, and the roll has none but the default."""
    if "group" in entries.columns or any(entry.group for entry in entries.voters):
        return False
    return all(voter.group == DEFAULT_GROUP for voter in roll)


def _add_replacing(
    plan: Plan,
    people: Sequence[Person],
    voting: AbstractSet[str],
    find_leavers: Callable[[], AbstractSet[str]],
    *,
    is_whole: bool,
) -> set[int]:
    """Fill in `plan.replacing` and `plan.missing`, by rule 6 of `matching`.

    Returns the new lines that may be a missing person, even if neither of the two can vote now.
    """
    in_file = {voter.name for voter in plan.left_out}
    in_file.update(entry.name for entry in (*plan.known, *plan.new))
    covered_groups = _covered_groups(plan, people, in_file)

    unsigned = {person.login_id for person in people if person.is_unsigned}
    new = [entry for entry in plan.new if entry.name not in unsigned]
    missing = list[Person]()
    removed = list[Person]()
    for person in people:
        if person.login_id in in_file or person.login_id in unsigned:
            continue
        if not is_whole and person.group not in covered_groups:
            continue
        if person.voter:
            missing.append(person)
        elif person.group in voting and person.group != sample_members.GROUP:
            removed.append(person)

    # `find_leavers` reads the roll's whole log, so it is called only if its answer matters.
    maybe_returning, _ = interchangeable(new, removed)
    if maybe_returning:
        leavers = find_leavers()
        missing += [person for person in removed if person.login_id in leavers]

    plan.replacing[:], plan.missing[:] = interchangeable(new, missing, voting)
    maybe_missing, _ = interchangeable(new, missing)
    return {entry.line for entry in maybe_missing}


def _covered_groups(plan: Plan, people: Sequence[Person], in_file: AbstractSet[str]) -> set[str]:
    """Return the groups of which the file seems to be the whole list."""
    listed = Counter[str]()
    absent = Counter({person.group: 0 for person in people})  # a group may have lost its last voter
    for person in people:
        if not person.voter or person.is_unsigned:
            continue
        if person.login_id in in_file:
            listed[person.group] += 1
        else:
            absent[person.group] += 1
    return whole_groups(listed, absent, Counter(entry.group for entry in plan.new))


def compare_accounts(
    plan: Plan, listed: Mapping[int, str], stored: Mapping[str, Stored], *, undo_corrections: bool
) -> None:
    """Add the file's accounts to a plan. `listed` is by line, and `stored` by login id."""
    known = {entry.name for entry in plan.known}
    entries = [entry for entry in (*plan.known, *plan.new) if entry.line in listed]
    for entry in entries:
        account = listed[entry.line]
        before, replaced_by_hand = stored.get(entry.name, Stored())
        if account_key(account) == account_key(before):
            continue
        if account_key(account) == account_key(replaced_by_hand):
            plan.by_hand.append(
                Correction(entry.name, entry.display_name, ACCOUNT, before, account)
            )
            if not undo_corrections:
                continue
        plan.accounts[entry.name] = account
        if entry.name in known:
            plan.other_account.append((before, entry))
    plan.same[:] = [entry for entry in plan.same if entry.name not in plan.accounts]

    accounts_after = {login: account for login, (account, _) in stored.items()} | plan.accounts
    lines = {entry.name: entry.line for entry in entries}
    members = known | {entry.name for entry in plan.new} | {voter.name for voter in plan.absent}
    plan.findings.extend(check_shared(accounts_after, lines, members))
    plan.findings.sort(key=lambda finding: finding.line)


def compare_languages(plan: Plan, stored: Mapping[str, tuple[str, str]], *, undo: bool) -> None:
    """Add the file's languages to a plan, by the rules of `languages`."""
    for entry in plan.new:
        if entry.language or entry.name in stored:  # a former member may have one to clear
            plan.languages[entry.name] = entry.language
    for entry in plan.known:
        before, last_listed = stored.get(entry.name, ("", ""))
        if entry.language == before:
            continue
        was_corrected_by_hand = entry.language == last_listed
        if was_corrected_by_hand:
            plan.by_hand.append(
                Correction(entry.name, entry.display_name, "language", before, last_listed)
            )
        if undo or not was_corrected_by_hand:
            plan.languages[entry.name] = entry.language
            plan.other_language.append((before, entry))
    plan.same[:] = [entry for entry in plan.same if entry.name not in plan.languages]


def _sharing_texts(letters: Iterable[Letter], entries: Sequence[Entry]) -> Iterator[Letter]:
    """Yield the letters, with the entries' string objects in place of their own equal ones.

    That saves a tenth of the memory.
    """
    by_name = {entry.name: entry for entry in entries}
    for letter in letters:
        entry = by_name.get(letter.name)
        if entry and entry.email == letter.email and entry.member_number == letter.member_number:
            yield letter._replace(
                name=entry.name, email=entry.email, member_number=entry.member_number
            )
        else:
            yield letter


def _match(
    entries: Entries,
    people: Sequence[Person],
    replaced: Replaced,
    answers: Mapping[int, str] | None = None,
    accounts: Mapping[int | str, str] | None = None,
) -> Matcher:
    """Match lines with people, also by the values that were corrected by hand."""
    listed = list(as_listed(people, entries.voters, replaced))
    is_guess = ACCOUNT in entries.guessed
    matcher = Matcher(entries.voters, listed, answers, accounts, are_accounts_guessed=is_guess)
    # The matcher has seen some people with their former values. Put back the corrected ones.
    corrected = {person.login_id: person for person in people if person.login_id in replaced}
    if corrected:
        for index, person in matcher.found.items():
            matcher.found[index] = corrected.get(person.login_id, person)
    return matcher


def _keep_corrections(  # noqa: PLR0913 - each line before and after it was identified
    plan: Plan,
    lines: Sequence[Entry],
    entries: list[Entry],
    people: Mapping[int, Person],
    replaced: Replaced,
    *,
    undo: bool,
) -> None:
    """Add the corrections by hand to the plan, and put their values into `entries` unless `undo`.

    `lines` are the same entries as the file has them, and `people` are by index.
    """
    if not replaced:
        return
    for index, person in people.items():
        entry = entries[index]
        by_hand, ended = compare_corrections(lines[index], entry, person, replaced)
        plan.by_hand.extend(by_hand)
        if undo:
            ended += [correction.field for correction in by_hand]
        else:
            entries[index] = with_corrections(entry, by_hand)
        plan.ended_corrections.extend((entry.name, field_name) for field_name in ended)


def _left_out(
    lines: Sequence[Entry],
    absent: Sequence[Voter],
    people: Sequence[Person],
    replaced: Replaced,
) -> list[Voter]:
    """Return the absent voters who are, beyond doubt, on the lines that a filter leaves out."""
    if not lines:
        return []
    absent_logins = {voter.name for voter in absent}
    absent_people = [person for person in people if person.login_id in absent_logins]
    matcher = _match(Entries(list(lines), []), absent_people, replaced)
    return [
        person.voter
        for index, person in sorted(matcher.found.items())
        if person.voter and index not in matcher.unanswered
    ]


def _empty_cells(
    entry: Entry, columns: Mapping[str, Sequence[str]], person: Person | None, group: str
) -> Iterator[Finding]:
    """Report each empty cell for which a default or the voter's present value is used."""
    if not entry.name or not entry.empty:
        return
    voter = person.voter if person and not person.is_unsigned else None
    fallbacks = {
        "weight": str(voter.weight) if voter else "1",
        "group": voter.group if voter else group,
        "email": person.email if person else "",
        "member number": person.member_number if person else "",
    }
    for field_name in entry.empty:
        if fallback := fallbacks[field_name]:
            column = " ".join(columns.get(field_name, (field_name,)))
            message = Message(
                f"{quoted(entry.name)} has nothing under {quoted(column)}, so "
                f"{quoted(fallback)} applies",
                code="cell-empty",
                name=entry.name,
                column=column,
                value=fallback,
            )
            yield note(entry.line, message)


def _with_groups(
    entries: Iterable[Entry], roll: Sequence[Voter], default_group: str
) -> Iterator[Entry]:
    """Yield the entries with default groups, and with groups spelled as on the roll.

    A new group that differs from another only in case or a final dot is that group. Its members
    would otherwise be left out of its elections.
    """

    @cache
    def signed_logins() -> set[str]:  # most files name every group, and never need this
        return {voter.name for voter in roll if voter.number}

    entries = list(entries)
    roll_groups = sorted({voter.group for voter in roll})
    spellings = {tidy(group): group for group in roll_groups}
    spellings |= {group: group for group in roll_groups}
    sizes = Counter(entry.group for entry in entries if entry.group)
    largest_first = [group for group, _ in sizes.most_common()]
    usual_spellings = dict[str, str]()
    for group in (*roll_groups, *largest_first, default_group):
        usual = usual_spellings.setdefault(_group_key(group), group)
        spellings.setdefault(group, spellings.get(without_leading_zeros(group), usual))

    for entry in entries:
        group = entry.group
        if not group and entry.name not in signed_logins():  # a known voter keeps their group
            group = default_group
        if group:
            group = spellings[group]
        yield entry if group == entry.group else entry._replace(group=group)


def _group_key(group: str) -> str:
    return unicodedata.normalize("NFKC", visual_form(group)).casefold().rstrip(".,;: ")


class _RollIndex:
    """The voters on the roll by login id, to tell whether a file's entries can be applied."""

    def __init__(self, people: Iterable[Person], entries: Sequence[Entry]) -> None:
        self._voters = {person.login_id: person.voter for person in people if person.voter}
        # The other two indexes are large, and are made only if some entry needs them.
        self._logins_by_look = dict[str, str]()
        if any(entry.name not in self._voters for entry in entries):
            self._logins_by_look = {visual_form(login): login for login in self._voters}
        self._key_owners = dict[bytes, str]()
        if any(entry.keys for entry in entries):
            for login, voter in self._voters.items():
                keys = (voter.public_key, voter.ballot_key)
                self._key_owners.update((key, login) for key in keys if key)

    def signed_voter(self, login: str) -> Voter | None:
        """Return the voter with this login id, if they are on the signed roll."""
        voter = self._voters.get(login)
        return voter if voter and voter.number else None

    def take_all_except(self, entries: Iterable[Entry]) -> list[Voter]:
        """Return the voters who have none of these entries. This uses up the index."""
        for entry in entries:
            self._voters.pop(entry.name, None)
        return list(self._voters.values())

    def conflict(self, entry: Entry, *, only_new: bool) -> Message | None:
        """Return why an entry cannot be applied, if so."""
        if not entry.name:  # reading the file has reported that
            return None
        for key in entry.keys or ():
            owner = self._key_owners.get(key, entry.name)
            if owner != entry.name:
                return Message(
                    f"a key of {quoted(entry.name)} belongs to {quoted(owner)}, who is on the "
                    "roll; if they are one person, correct the name with `quorate roll edit`",
                    code="key-taken",
                    name=entry.name,
                    other=owner,
                )
        voter = self._voters.get(entry.name)
        if voter is None:
            return self._conflict_of_new(entry)
        return _conflict_with_voter(entry, voter, only_new=only_new)

    def _conflict_of_new(self, entry: Entry) -> Message | None:
        twin = self._logins_by_look.get(visual_form(entry.name))
        if twin is not None:
            return Message(
                f"{entry.name!a} looks the same as {twin!a}, who is on the roll",
                code="name-confusable",
                name=ascii(entry.name),
                other=ascii(twin),
            )
        if not entry.group:
            return Message(
                f"{quoted(entry.name)} is new, and has no group; see --group",
                code="group-missing",
                name=entry.name,
            )
        return None


def _conflict_with_voter(entry: Entry, voter: Voter, *, only_new: bool) -> Message | None:
    if only_new:
        return Message(
            f"{quoted(entry.name)} is on the roll already ({voter.group})",
            code="name-on-roll",
            name=entry.name,
        )
    if entry.number and entry.number != voter.number:
        return Message(
            f"{quoted(entry.name)} has the number {voter.number} on the roll; is this "
            "another person?",
            code="number-differs",
            name=entry.name,
            number=voter.number,
        )
    if voter.number:
        return None
    # A voter who was registered with only a key joins the signed roll if the file has that key.
    if entry.keys is None or entry.keys[0] != voter.public_key:
        return Message(
            f"{quoted(entry.name)} was registered by `quorate voter register` with "
            "another key; if this is the same person, run `quorate voter unregister` "
            "first",
            code="registered-with-other-key",
            name=entry.name,
        )
    if not entry.group:
        return Message(
            f"{quoted(entry.name)} has no group; see --group", code="group-missing", name=entry.name
        )
    return None


def _add_known(plan: Plan, person: Person, voter: Voter, entry: Entry) -> None:
    """Add a voter who is in the file and on the signed roll, with any changes."""
    plan.known.append(entry)
    updates_before = plan.updates
    _compare_details(plan, person, entry)
    _compare_signed(plan, voter, entry)
    if plan.updates == updates_before:
        plan.same.append(entry)


def _compare_details(plan: Plan, person: Person, entry: Entry) -> None:
    """Add a voter's new name, address and member number to the plan."""
    if entry.display_name != person.display_name:
        plan.renamed.append((person.display_name, entry))
        if entry.number and not are_similar(entry.display_name, person.display_name):
            plan.findings.append(assumed_same(entry, person))
    if not person.is_listed:  # only the code list can keep the other two
        return
    if entry.email and entry.email != person.email:
        plan.readdressed.append((person.email, entry))
        voter = person.voter
        has_code = person.has_code and not entry.keys
        if voter and has_code and not voter.own_keys and leaves_address(person.email, entry.email):
            plan.exposed.append(voter)
    if entry.member_number and entry.member_number != person.member_number:
        plan.renumbered.append((person.member_number, entry))


def _compare_signed(plan: Plan, voter: Voter, entry: Entry) -> None:
    """Add a voter's new group, weight and keys to the plan. The signed roll has those."""
    has_new_group = entry.group and entry.group != voter.group
    has_new_weight = entry.weight and entry.weight != voter.weight
    if has_new_group or has_new_weight:
        plan.changed.append((voter, entry))
    if entry.keys is None or entry.keys == (voter.public_key, voter.ballot_key):
        return
    if voter.own_keys:
        message = Message(
            f"{quoted(entry.name)} has replaced these keys and keeps the new ones",
            code="keeps-own-keys",
            name=entry.name,
        )
        plan.findings.append(note(entry.line, message))
    else:
        plan.rekeyed.append((voter, entry))
