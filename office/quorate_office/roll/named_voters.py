"""The voters of an election that names members instead of groups.

Names never enter a definition or the audit log. Until the announcement, the officers' store keeps a
draft's voters by login id. From then on, the election's electorate is the only list. A member who
is removed or erased meanwhile leaves the draft.

A sealed election has no draft on the nodes. Its file names the voters, and `resolve` refuses it
while one of them is no member.
"""

from collections.abc import Collection, Sequence

from quorate_client import Client, LocalError, LoginId, NotFound
from quorate_client.errors import local_error
from quorate_counting.display import quoted
from quorate_office.election_toml.formatting import format_voter
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory, Member
from quorate_office.store.locks import retrying
from quorate_proto.signing.folding import fold

_MAX_SUGGESTED = 3


def resolve(client: Client, codes: CodeList | None, names: Sequence[str | LoginId]) -> list[Member]:
    """Return the members whom these names mean, by name. Raises LocalError.

    A text is a whole name, an address, a member number or a login id.
    """
    if not names:
        raise local_error("nobody is named as a voter; name at least one", code="voters-empty")
    directory = Directory(client, codes)
    members = dict[str, Member]()
    for name in names:
        member = _find(directory, name)
        if member.login_id in members:
            raise local_error(
                f"{quoted(member.display_name)} is among the voters twice; name each member once",
                code="named-voter-twice",
                name=member.display_name,
            )
        members[member.login_id] = member
    return _by_name(members.values())


def _find(directory: Directory, name: str | LoginId) -> Member:
    if isinstance(name, LoginId):
        member = directory.get(name.login)
        if member is None:
            raise _unknown(directory, name.login)
        return member

    # A login id is usually its member's name. So it must not win over a namesake.
    text = " ".join(name.split())
    matches = list[Member]()
    for person in directory.similar(text, text, text):
        if member := directory.get(person.login_id):
            matches.append(member)
    if not matches:
        raise _unknown(directory, text)
    if len(matches) > 1:
        listed = " or ".join(_exact_form(member) for member in matches[:_MAX_SUGGESTED])
        raise local_error(
            f"the voter {quoted(text)} fits several members; write {listed}",
            code="named-voter-ambiguous",
            name=text,
            listed=listed,
        )
    return matches[0]


def _exact_form(member: Member) -> str:
    """Return how a file names exactly this member, with what tells them from a namesake."""
    details = [member.group, member.member_number, member.email]
    known = ", ".join(detail for detail in details if detail)
    return f"{format_voter(LoginId(member.login_id))} ({known})"


def _unknown(directory: Directory, text: str) -> LocalError:
    similar = directory.search(text, limit=_MAX_SUGGESTED).members
    if not similar:
        similar, _ = directory.near(text, limit=_MAX_SUGGESTED)
    if not similar:
        return local_error(
            f"the voter {quoted(text)} is not on the member list; correct the name, or add the "
            "member first",
            code="named-voter-unknown",
            name=text,
        )
    names = ", ".join(quoted(member.display_name) for member in similar[:_MAX_SUGGESTED])
    return local_error(
        f"the voter {quoted(text)} is not on the member list; perhaps you mean {names}",
        code="named-voter-misspelled",
        name=text,
        names=names,
    )


def _by_name(members: Collection[Member]) -> list[Member]:
    return sorted(members, key=lambda member: (fold(member.display_name), member.login_id))


def keep(codes: CodeList, draft: str, members: Collection[Member]) -> bool:
    """Store a draft's voters in place of its former ones. Returns whether they differ."""
    logins = {member.login_id for member in members}
    if logins == _kept_logins(codes, draft):
        return False

    def replace() -> None:
        with codes.saving(), codes.store.transaction() as database:
            database.execute("DELETE FROM draft_voters WHERE draft = ?", (draft,))
            rows = [(login, draft) for login in sorted(logins)]
            database.executemany("INSERT INTO draft_voters VALUES (?, ?)", rows)

    retrying(replace)
    return True


def _kept_logins(codes: CodeList, draft: str) -> set[str]:
    if codes.store.is_shared:
        codes.store.catch_up()  # another desk may have just saved the draft
    rows = codes.store.query("SELECT login FROM draft_voters WHERE draft = ?", (draft,))
    return {login for (login,) in rows}


def forget_spent(client: Client, codes: CodeList) -> None:
    """Delete the voters of drafts that were announced or discarded, here or at another desk."""
    # Voters are stored after their draft. In this order, a new draft's are never taken for spent.
    kept = {draft for (draft,) in codes.store.query("SELECT DISTINCT draft FROM draft_voters")}
    if not kept:
        return
    for draft in kept - {draft.name for draft in client.list_drafts()}:
        keep(codes, draft, ())


def draft_voters(client: Client, codes: CodeList, draft: str) -> list[Member]:
    """Return a draft's voters who are still members, by name. Another folder's draft has none."""
    directory = Directory(client, codes)
    members = map(directory.get, _kept_logins(codes, draft))
    return _by_name([member for member in members if member is not None])


def require_draft_voters(client: Client, codes: CodeList, draft: str) -> list[Member]:
    """Like `draft_voters`, but raise LocalError if there are none."""
    members = draft_voters(client, codes, draft)
    if not members:
        raise local_error(
            f"the draft {draft} has no voters: they have left the member list, or were named in "
            "another folder; name them again, and save the draft",
            code="draft-voters-missing",
            name=draft,
        )
    return members


def election_voters(client: Client, name: str) -> tuple[LoginId, ...]:
    """Return an election's named voters who are still members, for a copy of it.

    There are none once its ballots are deleted. Raises NotFound.
    """
    election = client.get_election(name, as_officer=True)
    if not election.named_voters or election.HasField("delete_time"):
        return ()
    logins = [entry.name for entry in client.list_entries(election.electorate)]
    return tuple(LoginId(login) for login in logins if _is_member(client, login))


def _is_member(client: Client, login: str) -> bool:
    try:
        return client.get_voter(login).name == login  # it also finds other spellings
    except NotFound:
        return False


def require_election_voters(client: Client, name: str) -> tuple[LoginId, ...]:
    """Like `election_voters`, but raise LocalError if there are none."""
    voters = election_voters(client, name)
    if not voters:
        raise local_error(
            f"the voters of {name} were deleted with its ballots, or have left the member list; "
            "create a new election, and name its voters",
            code="election-voters-gone",
            name=name,
        )
    return voters
