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
from quorate_office.roll.columns import ACCOUNT
from quorate_office.roll.corrections import (
    Correction,
    Replaced,
    as_listed,
    compare_corrections,
    with_corrections,
)
from quorate_office.roll.credentials import Letter
from quorate_office.roll.csv_import import Entries, Entry, without_leading_zeros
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
    """The difference between a file and the roll. Each entry's `name` is a login id."""

    new: list[Entry] = field(default_factory=list[Entry])
    changed: list[tuple[Voter, Entry]] = field(default_factory=list[tuple[Voter, Entry]])
    """Voters with a new group or weight."""
    rekeyed: list[tuple[Voter, Entry]] = field(default_factory=list[tuple[Voter, Entry]])
    """Voters with new keys of their own."""
    same: list[Entry] = field(default_factory=list[Entry])
    absent: list[Voter] = field(default_factory=list[Voter])
    """On the signed roll, and not in the file."""
    findings: list[Finding] = field(default_factory=list[Finding])
    columns: Mapping[str, Sequence[str]] = field(default_factory=dict[str, Sequence[str]])
    """The headings that each field was read from."""
    emails: dict[str, str] = field(default_factory=dict[str, str])
    """The addresses in the file by login id, for the code list."""
    renamed: list[tuple[str, Entry]] = field(default_factory=list[tuple[str, Entry]])
    """Voters with a new display name, after the former one."""
    readdressed: list[tuple[str, Entry]] = field(default_factory=list[tuple[str, Entry]])
    """Voters in the code list with a new address, after the former one."""
    renumbered: list[tuple[str, Entry]] = field(default_factory=list[tuple[str, Entry]])
    """Voters in the code list with a new member number, after the former one."""
    maybe_known: list[Entry] = field(default_factory=list[Entry])
    """New voters who may be absent ones under a corrected name, and would get a second ballot."""
    known: list[Entry] = field(default_factory=list[Entry])
    """All who are in the file and on the signed roll, changed or not."""
    exposed: list[Voter] = field(default_factory=list[Voter])
    """Voters whose code may have been sent to an address that the file replaces."""
    doubts: list[Doubt] = field(default_factory=list[Doubt])
    """Lines that agree with somebody only in part, and about which the officer was not asked."""
    left_out: list[Voter] = field(default_factory=list[Voter])
    """Those of `absent` whose line is in the file, and does not pass the filters."""
    by_hand: list[Correction] = field(default_factory=list[Correction])
    """Corrections by hand that the file lacks. They stay, unless the officer chose otherwise."""
    ended_corrections: list[tuple[str, str]] = field(default_factory=list[tuple[str, str]])
    """The login ids and fields for which the file counts again."""
    accounts: dict[str, str] = field(default_factory=dict[str, str])
    """The accounts to store, by login id."""
    other_account: list[tuple[str, Entry]] = field(default_factory=list[tuple[str, Entry]])
    """Those of `known` with a new account, after the former one."""
    half_matches: list[HalfMatch] = field(default_factory=list[HalfMatch])
    """Lines that need the officer's answer, because an election or a meeting is unfinished."""
    replacing: list[Entry] = field(default_factory=list[Entry])
    """New names of a whole list that need the answer too, because each may be one of `missing`."""
    missing: list[Person] = field(default_factory=list[Person])
    """Absent voters, and those who were removed during an unfinished election or meeting."""
    languages: dict[str, str] = field(default_factory=dict[str, str])
    """The languages to store, by login id."""
    other_language: list[tuple[str, Entry]] = field(default_factory=list[tuple[str, Entry]])
    """Those of `known` with a new language, after the former one."""

    @property
    def needs_answer(self) -> bool:
        """Whether a script must say that the new names are new people."""
        return bool(self.half_matches or self.replacing)

    def count(self, *, remove: bool) -> int:
        """Return the number of changes. With `remove`, the absent voters are among them."""
        signed = len(self.new) + len(self.changed) + len(self.rekeyed) + len(self.absent) * remove
        return signed + self.corrections

    @property
    def corrections(self) -> int:
        """The number of changes that are not signed, and so are possible during a freeze."""
        kinds = self.renamed, self.readdressed, self.renumbered, self.other_account
        return sum(map(len, kinds)) + len(self.other_language)

    @property
    def wrong(self) -> list[Finding]:
        """The errors, which prevent the import."""
        return [finding for finding in self.findings if finding.wrong]

    @property
    def maybe_renamed(self) -> list[Voter]:
        """The absent voters that `maybe_known` may be: those of their groups, or else all."""
        groups = {entry.group for entry in self.maybe_known}
        return [voter for voter in self.absent if voter.group in groups] or self.absent

    @property
    def moved(self) -> set[str]:
        """The groups that voters leave or join."""
        changed = ((voter.group, entry.group) for voter, entry in self.changed if entry.group)
        return {group for before, now in changed if before != now for group in (before, now)}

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
        answers: to the plan's `doubts`, by line: a login id, or "" for another person.
        replaced: the values that were corrected by hand.
        undo_corrections: whether the file brings such values back.
        accounts: from `comparable_accounts`.
        voting: the groups of the unfinished elections and meetings.
        is_whole: whether the officer says that the file has everybody.
        find_leavers: gives the login ids of those who were removed during these votes.
    """
    if group != sample_members.GROUP:  # no list of real members has the samples
        roll = [voter for voter in roll if voter.group != sample_members.GROUP]
    plan = Plan(findings=list(entries.findings), columns=entries.columns)
    has_groups = "group" in entries.columns or any(entry.group for entry in entries.voters)
    uses_default = not group and not has_groups and all(v.group == DEFAULT_GROUP for v in roll)
    group = DEFAULT_GROUP if uses_default else group
    people = known_people(roll, _sharing_texts(letters, entries.voters))
    replaced = replaced or {}
    matcher = _match(entries, people, replaced, answers, accounts)
    doubts = dict(matcher.doubts())
    known = {person.login_id: person.voter for person in people if person.voter}
    owners = _key_owners(roll) if any(entry.keys for entry in entries.voters) else {}
    plan.doubts.extend(matcher.unanswered.values())
    plan.findings.extend(doubts.values())
    identified = with_login_ids(entries.voters, matcher.found, people)
    voters = list(_with_groups(identified, roll, tidy(group)))
    for at, person in matcher.found.items() if replaced else ():
        found = compare_corrections(entries.voters[at], voters[at], person, replaced)
        voters[at] = _note_corrections(plan, voters[at], *found, undo=undo_corrections)
    skeletons = _skeletons(known) if any(entry.name not in known for entry in voters) else {}
    for at, entry in enumerate(voters):
        voter = known.get(entry.name)
        if at in doubts and doubts[at].wrong:
            continue
        plan.findings.extend(
            _empty_cells(entries.voters[at], entries.columns, matcher.found.get(at), group)
        )
        if conflict := _conflict(entry, voter, skeletons, owners, only_new=only_new):
            plan.findings.append(Finding(entry.line, conflict))
        elif voter is None or not voter.number:
            plan.new.append(entry)
        else:
            plan.known.append(entry)
            is_corrected = _compare_details(plan, matcher.found[at], entry)
            if not _compare_signed(plan, voter, entry) and not is_corrected:
                plan.same.append(entry)
    if uses_default and plan.new:
        text = f"the list has no groups, so new voters join {quoted(group)}; see --group"
        plan.findings.append(note(0, Message(text, code="group-default", group=group)))
    plan.emails.update((entry.name, entry.email) for entry in voters if entry.email)
    others = _not_in_file(known, voters)
    plan.absent.extend(voter for voter in others if voter.number)
    plan.left_out.extend(_left_out(entries.left_out, plan.absent, people, replaced))
    near_misses = list(find_renamed(plan.new, others))
    plan.findings.extend(near_misses)
    plan.half_matches.extend(matcher.half_matches(voters, voting) if voting else ())
    unsure = {finding.line for finding in near_misses}
    unsure.update(each.entry.line for each in plan.half_matches)
    if plan.new and people:
        unsure |= _add_replacing(plan, people, voting, find_leavers, is_whole=is_whole)
    plan.maybe_known.extend(entry for entry in plan.new if entry.line in unsure)
    plan.findings.extend(_similar_groups(voters, roll))
    plan.findings.sort(key=lambda finding: finding.line)
    return plan


def _add_replacing(
    plan: Plan,
    people: Sequence[Person],
    voting: AbstractSet[str],
    find_leavers: Callable[[], AbstractSet[str]],
    *,
    is_whole: bool,
) -> set[int]:
    """Apply rule 6 of `matching`. Returns the lines that it concerns, also if nobody can vote."""
    named = {each.name for each in plan.left_out} | {it.name for it in (*plan.known, *plan.new)}
    signed = [each for each in people if each.voter and each.voter.number]
    absent = Counter({each.group: 0 for each in people})  # a group may have lost its last voter
    absent.update(each.group for each in signed if each.login_id not in named)
    groups = whole_groups(
        Counter(each.group for each in signed if each.login_id in named),
        absent,
        Counter(entry.group for entry in plan.new),
    )
    unsigned = {each.login_id for each in people if each.voter and not each.voter.number}
    new = [entry for entry in plan.new if entry.name not in unsigned]
    named |= unsigned
    gone = [it for it in people if it.login_id not in named and (is_whole or it.group in groups)]
    missing = [each for each in gone if each.voter]
    removed = [it for it in gone if not it.voter and it.group in voting - {sample_members.GROUP}]
    leavers = find_leavers() if any(interchangeable(new, removed)) else frozenset[str]()
    missing += (each for each in removed if each.login_id in leavers)
    plan.replacing[:], plan.missing[:] = interchangeable(new, missing, voting)
    return {entry.line for entry in interchangeable(new, missing)[0]}


def compare_accounts(
    plan: Plan, listed: Mapping[int, str], stored: Mapping[str, Stored], *, undo_corrections: bool
) -> None:
    """Add the file's accounts to a plan. `listed` is by line, and `stored` by login id."""
    known = {entry.name for entry in plan.known}
    entries = [entry for entry in (*plan.known, *plan.new) if entry.line in listed]
    for entry in entries:
        account, (before, replaced) = listed[entry.line], stored.get(entry.name, Stored())
        if account_key(account) == account_key(before):
            continue
        if account_key(account) == account_key(replaced):
            plan.by_hand.append(
                Correction(entry.name, entry.display_name, ACCOUNT, before, account)
            )
            if not undo_corrections:
                continue
        plan.accounts[entry.name] = account
        if entry.name in known:
            plan.other_account.append((before, entry))
    plan.same[:] = (entry for entry in plan.same if entry.name not in plan.accounts)
    after = {login: each.account for login, each in stored.items()} | plan.accounts
    members = known.union((it.name for it in plan.new), (it.name for it in plan.absent))
    plan.findings.extend(check_shared(after, {e.name: e.line for e in entries}, members))
    plan.findings.sort(key=lambda finding: finding.line)


def compare_languages(plan: Plan, stored: Mapping[str, tuple[str, str]], *, undo: bool) -> None:
    """Add the file's languages to a plan, by the rules of `languages`."""
    plan.languages.update((e.name, e.language) for e in plan.new if e.language or e.name in stored)
    for it in plan.known:
        before, listed = stored.get(it.name, ("", ""))
        if before != it.language == listed:
            plan.by_hand.append(Correction(it.name, it.display_name, "language", before, listed))
        if before != it.language and (undo or it.language != listed):
            plan.languages[it.name] = it.language
            plan.other_language.append((before, it))
    plan.same[:] = (entry for entry in plan.same if entry.name not in plan.languages)


def _sharing_texts(letters: Iterable[Letter], entries: Sequence[Entry]) -> Iterator[Letter]:
    """Yield letters that use the entries' equal strings. That saves a tenth of the memory."""
    by_name = {entry.name: entry for entry in entries}
    for each in letters:
        entry = by_name.get(each.name)
        if entry and (entry.email, entry.member_number) == (each.email, each.member_number):
            yield each._replace(
                name=entry.name, email=entry.email, member_number=entry.member_number
            )
        else:
            yield each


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
    corrected = {each.login_id: each for each in people if each.login_id in replaced}
    for at, person in matcher.found.items() if corrected else ():
        matcher.found[at] = corrected.get(person.login_id, person)
    return matcher


def _note_corrections(
    plan: Plan, entry: Entry, by_hand: list[Correction], ended: list[str], *, undo: bool
) -> Entry:
    """Add a voter's corrections by hand to the plan, and return the entry to import."""
    plan.by_hand.extend(by_hand)
    undone = [each.field for each in by_hand if undo]
    plan.ended_corrections.extend((entry.name, name) for name in ended + undone)
    return entry if undo else with_corrections(entry, by_hand)


def _left_out(
    lines: Sequence[Entry],
    absent: Sequence[Voter],
    people: Sequence[Person],
    replaced: Replaced,
) -> list[Voter]:
    """Return the absent voters who are on these lines beyond doubt."""
    logins = {voter.name for voter in absent if lines}
    among = [each for each in people if each.login_id in logins]
    matcher = _match(Entries(list(lines), []), among, replaced)
    found = (each for at, each in sorted(matcher.found.items()) if at not in matcher.unanswered)
    return [each.voter for each in found if each.voter]


def _empty_cells(
    entry: Entry, columns: Mapping[str, Sequence[str]], person: Person | None, group: str
) -> Iterator[Finding]:
    """Report each empty cell for which a default or the voter's present value is used."""
    voter = person.voter if person and person.voter and person.voter.number else None
    for name in entry.empty if entry.name else ():
        used = {
            "weight": str(voter.weight) if voter else "1",
            "group": voter.group if voter else group,
            "email": person.email if person else "",
            "member number": person.member_number if person else "",
        }[name]
        if used:
            column = " ".join(columns.get(name, (name,)))
            message = Message(
                f"{quoted(entry.name)} has nothing under {quoted(column)}, so "
                f"{quoted(used)} applies",
                code="cell-empty",
                name=entry.name,
                column=column,
                value=used,
            )
            yield note(entry.line, message)


def _with_groups(entries: Iterable[Entry], roll: Sequence[Voter], group: str) -> Iterator[Entry]:
    """Yield the entries with default groups, and with groups spelled as on the roll."""
    signed = cache(lambda: {voter.name for voter in roll if voter.number})  # rarely needed
    groups = {voter.group for voter in roll}
    spelt = {tidy(group): group for group in groups} | {group: group for group in groups}
    for entry in entries:
        named = entry.group or ("" if entry.name in signed() else group)
        named = spelt.get(named) or spelt.get(without_leading_zeros(named), named)
        yield entry if named == entry.group else entry._replace(group=named)


def _similar_groups(entries: Sequence[Entry], roll: Sequence[Voter]) -> Iterator[Finding]:
    """Report new groups that look like a typo for another. Their voters would have no vote."""
    known = dict.fromkeys(voter.group for voter in roll)
    sizes = Counter(entry.group for entry in entries if entry.group)
    lines = {entry.group: entry.line for entry in reversed(entries)}
    usual = dict[str, str]()
    for group in (*known, *(group for group, _ in sizes.most_common())):
        normalized = unicodedata.normalize("NFKC", visual_form(group)).casefold().rstrip(".,;: ")
        other = usual.setdefault(normalized, group)
        if other != group and group not in known:
            message = Message(
                f"the groups {quoted(group)} and {quoted(other)} are nearly the same; an "
                "election for one does not include the other",
                code="groups-similar",
                one=group,
                other=other,
            )
            yield Finding(lines[group], message, wrong=False)


def _conflict(
    entry: Entry,
    voter: Voter | None,
    skeletons: dict[str, str],
    owners: dict[bytes, str],
    *,
    only_new: bool,
) -> str:
    """Return why an entry cannot be applied; empty if it can."""
    if not entry.name:
        return ""
    owner = next(
        (owners[k] for k in entry.keys or () if owners.get(k, entry.name) != entry.name), ""
    )
    if owner:
        return Message(
            f"a key of {quoted(entry.name)} belongs to {quoted(owner)}, who is on the "
            "roll; if they are one person, correct the name with `quorate roll edit`",
            code="key-taken",
            name=entry.name,
            other=owner,
        )
    if voter is None:
        twin = skeletons.get(visual_form(entry.name))
        if twin is not None:
            return Message(
                f"{entry.name!a} looks the same as {twin!a}, who is on the roll",
                code="name-confusable",
                name=ascii(entry.name),
                other=ascii(twin),
            )
        return (
            ""
            if entry.group
            else Message(
                f"{quoted(entry.name)} is new, and has no group; see --group",
                code="group-missing",
                name=entry.name,
            )
        )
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
        return ""
    if entry.keys is None or entry.keys[0] != voter.public_key:
        return Message(
            f"{quoted(entry.name)} was registered by `quorate voter register` with "
            "another key; if this is the same person, run `quorate voter unregister` "
            "first",
            code="registered-with-other-key",
            name=entry.name,
        )
    return (
        ""
        if entry.group
        else Message(
            f"{quoted(entry.name)} has no group; see --group", code="group-missing", name=entry.name
        )
    )


def _compare_details(plan: Plan, person: Person, entry: Entry) -> bool:
    """Add a voter's corrections to the plan. Returns whether there are any."""
    before = plan.corrections
    if entry.display_name != person.display_name:
        plan.renamed.append((person.display_name, entry))
        if entry.number and not are_similar(entry.display_name, person.display_name):
            plan.findings.append(assumed_same(entry, person))
    if person.is_listed and entry.email not in ("", person.email):
        plan.readdressed.append((person.email, entry))
        voter = person.voter
        has_code = person.has_code and not entry.keys
        if voter and has_code and not voter.own_keys and leaves_address(person.email, entry.email):
            plan.exposed.append(voter)
    if person.is_listed and entry.member_number not in ("", person.member_number):
        plan.renumbered.append((person.member_number, entry))
    return plan.corrections > before


def _compare_signed(plan: Plan, voter: Voter, entry: Entry) -> bool:
    """Add a voter's changes on the signed roll to the plan. Returns whether there are any."""
    same = True
    if (entry.group or voter.group, entry.weight or voter.weight) != (voter.group, voter.weight):
        plan.changed.append((voter, entry))
        same = False
    if entry.keys is not None and entry.keys != (voter.public_key, voter.ballot_key):
        if voter.own_keys:
            message = Message(
                f"{quoted(entry.name)} has replaced these keys and keeps the new ones",
                code="keeps-own-keys",
                name=entry.name,
            )
            plan.findings.append(Finding(entry.line, message, wrong=False))
        else:
            plan.rekeyed.append((voter, entry))
            same = False
    return not same


def _not_in_file(roll: dict[str, Voter], entries: Iterable[Entry]) -> list[Voter]:
    """Take the entries' voters out of the roll, and return the rest."""
    for entry in entries:
        roll.pop(entry.name, None)
    return list(roll.values())


def _skeletons(logins: Iterable[str]) -> dict[str, str]:
    return {visual_form(login): login for login in logins}


def _key_owners(roll: Iterable[Voter]) -> dict[bytes, str]:
    return {key: each.name for each in roll for key in (each.public_key, each.ballot_key) if key}
