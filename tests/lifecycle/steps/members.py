"""People join, change and leave."""

from contextlib import contextmanager, nullcontext, suppress
from copy import copy
from functools import partial
from itertools import product

from lifecycle.choices import NothingToDoError
from lifecycle.installation import RefusedError
from lifecycle.model import GROUPS, GUESTS, Person
from lifecycle.notation import STYLES, Notation
from lifecycle.officers.command_line import CommandLine
from lifecycle.steps.corrections import replace_code
from lifecycle.steps.mail import catch_up

FOUNDERS = 12
MIN_MEMBERS = 8
_GIVEN = (
    *("Agnes", "Björn", "Chloé", "Dmitri", "Esther", "Farid", "Gudrun", "Hiroshi", "Imelda"),
    *("Joaquín", "Kwame", "Ludmila", "Moritz", "Nasrin", "Oswald", "Priya", "Quentin", "Roswitha"),
    *("Sipho", "Tabea", "Ulf", "Vivian", "Wojciech", "Xenia", "Yusuf", "Zoltan"),
)
_FAMILY = (
    *("Abernathy", "Brückner", "Castellano", "Dubois", "Eriksen", "Fujimoto", "Grabowski"),
    *("Haddad", "Ivanova", "Jablonsky", "Kowalczyk", "Lindqvist", "Mbeki", "Nakamura", "O'Rourke"),
    *("Petrakis", "Quiroga", "Rasmussen", "Schäfer", "Thackeray", "Uzun", "Valdéz", "Whitfield"),
    *("Xiong", "Yilmaz", "Zimmerli"),
)


def new_name(choose, people, given=_GIVEN, family=_FAMILY):
    taken = {name for each in people for name in (each.name, *each.former_details)}
    pairs = product(choose.shuffled("given", given), choose.shuffled("family", family))
    return next(name for name in map(" ".join, pairs) if name not in taken)


def new_address(choose):
    return f"m{choose.key.replace('/', '.')}@members.test"


def free_numbers(people):
    return {str(each) for each in range(100, 200)} - {each.number for each in people}


def _weight(choose, weights):
    return weights[choose.one("weight", range(len(weights)))]


def newcomer(choose, people, members, weights):
    """Return a stranger, a namesake or somebody's partner, perhaps with a leaver's number."""
    email = new_address(choose) if choose.chance("has mail", 0.9) else ""
    group = GROUPS[choose.chance("young", 0.15)]
    new = Person(
        choose.key,
        new_name(choose, people),
        email,
        choose.one("number", free_numbers(people)),
        group,
        _weight(choose, weights),
    )
    known = [each for each in people if not each.is_erased]
    # A script refuses a name that one person gives up and another brings, in the same list.
    names = {it.name for it in known} - {it.name for it in known if it.code and it not in members}
    if known and choose.chance("partner", 0.2):
        partner = choose.one("partner", known)
        # The same first name at the same address may be a member who has married.
        at_home = {it.name.split()[0] for it in known if it.email == partner.email != ""}
        new.name, new.email = (
            new_name(choose, people, set(_GIVEN) - at_home, partner.name.split()[1:]),
            partner.email,
        )
    elif names and choose.chance("namesake", 0.2):
        new.name, new.email = choose.one("namesake", names), new_address(choose)
    # The same number with the same address or a like name is the same person, by the manual.
    alike = {
        it.number
        for it in people
        if it.email == new.email or set(it.name.split()) & set(new.name.split())
    }
    vacant = {each.number for each in people} - {each.number for each in members} - alike
    if vacant and choose.chance("reused number"):
        new.number = choose.one("vacant", vacant)
    return new


def _joiner(world, choose, people, members):
    """Return a former member who returns, or a newcomer."""
    numbers = {each.number for each in (*members, *world.club.members)}
    former = [it for it in world.club.people if not it.is_erased and it.number not in numbers]
    given_up = {each.name for each in world.club.members if each not in members}
    former = [each for each in former if each.name not in given_up]
    if former and choose.chance("returns", 0.3):
        return choose.one("who returns", former)
    return newcomer(choose, people, members, [each.weight for each in members])


def _voting_groups(world):
    return {group for each in world.club.occasions for group in each.groups}


def _half_matches(person, edited):
    """Only number and address together vouch for a new name."""
    return person.name != edited.name and not person.email == edited.email != ""


def _edited(world, choose, person, people):
    """Return a copy with one change. While they can vote, a name may change with the address."""
    edited = copy(person)
    can_vote = any(each.rights(person) for each in world.club.occasions)
    if can_vote and person.group in _voting_groups(world) and choose.chance("marries", 0.25):
        edited.name = new_name(choose, people, given=person.name.split()[:1])
        edited.email = new_address(choose) * bool(person.email)
        return edited
    match choose.one("detail", ["email", "group", "weight", *["name"] * bool(person.email)]):
        case "name":
            edited.name = new_name(choose, people, given=person.name.split()[:1])
        case "email":
            edited.email = new_address(choose)
        case "group":
            edited.group = GROUPS[person.group == GROUPS[0]]
        case "weight":
            edited.weight = _weight(choose, [each.weight for each in world.club.members])
    return edited


def somebody(world, choose):
    """Return a member. In a meeting, it is often one with a proxy."""
    club = world.club
    pairs = club.meeting.proxies.items() if club.meeting and choose.chance("proxy") else ()
    involved = [each for pair in pairs for each in pair if each.group != GUESTS]
    return choose.one("who", involved or club.members)


def _changes_rights(person, edited):
    return (person.group, person.weight) != (edited.group, edited.weight)


def correct(world, person, edited):
    if person.email not in {"", edited.email}:
        world.club.replace_unused_codes(person)
    person.former_details += (person.name, person.email)
    person.name, person.email = edited.name, edited.email


def admit(world, person):
    if person not in world.club.people:
        world.club.people.append(person)
    world.issue_code(person)


def import_people(world, choose, people, **options):
    people = choose.shuffled("order", people)
    is_first = not world.club.people

    def write_and_import():
        ending, content = world.notation.member_list(people, is_first=is_first)
        file = (world.drawer / "members").with_suffix(ending)
        file.write_bytes(content)
        world.officer.import_list(file, people, **options)

    world.in_own_words(choose, "the list", write_and_import)


def found(world, choose):
    weights = choose.one("shares", [(1,), (1, 4), (2, 7), (1, 1, 5), (1, 1, 2, 9)])
    people = []
    for at in range(FOUNDERS):
        people.append(newcomer(choose.about(at), people, people, weights))
    if world.is_shared or choose.chance("languages", 1 / 3):
        world.say("three members have their own language")
        people[0].language = "de"
        people[1].language = "fr"
        people[2].language = "pl"
    world.say(f"{FOUNDERS} members, with the weights {sorted(each.weight for each in people)}")
    if world.club.has_offline_votes and len({each.weight for each in people}) > 1:
        world.notation = Notation(choose.one("style of shares", STYLES))
        world.say(f"the list has shares such as {world.notation.share(7)}")
    import_people(world, choose, people, remove=False, replace_codes=False)
    for each in people:
        admit(world, each)


def import_list(world, choose):
    club = world.club
    order = choose.shuffled("leavers", club.members)
    leavers = order[: choose.one("leave", range(3)) * (len(order) > MIN_MEMBERS)]
    staying = order[len(leavers) :]
    edits = {}
    joiners = []
    for at, each in enumerate(staying[: choose.one("change", range(3))]):
        edits[each] = _edited(world, choose.about(f"e{at}"), each, [*club.people, *edits.values()])
    listed = [edits.get(each, each) for each in staying]
    for at in range(choose.one("join", range(3))):
        joiners.append(
            _joiner(world, choose.about(at), club.people + listed + joiners, listed + joiners)
        )
    moved = [it for it in edits if it.email not in {"", edits[it].email}]
    replace = (
        bool(moved)
        and not club.freezes
        and (club.has_electorates or choose.chance("replace codes"))
    )
    events = [f"{each} leaves" for each in leavers] + [f"{each.line} joins" for each in joiners]
    for event in events + [f"{each.line} becomes {edits[each].line}" for each in edits]:
        world.say(event)
    if renamed := {it: edits[it] for it in edits if _half_matches(it, edits[it])}:
        _answer_half_matches(world, choose, listed + joiners, renamed)
        moved = [it for it in moved if it not in renamed]
        replace &= bool(moved)
    # A frozen roll takes corrected names and addresses, also if it refuses the rest.
    is_refused = club.freezes and (leavers or any(_changes_rights(*each) for each in edits.items()))
    refusal = suppress(RefusedError) if edits or joiners else world.refusal()
    with refusal if is_refused else nullcontext():
        import_people(world, choose, listed + joiners, remove=True, replace_codes=replace)
    for person, edited in edits.items():
        correct(world, person, edited)
    if not is_refused:
        for person, edited in edits.items():
            club.regroup(person, edited.group, edited.weight)
        for each in leavers:
            club.remove(each)
        for each in joiners + moved * replace:
            admit(world, each)
    catch_up(world, choose)
    _import_another_name(world, choose.about("another name"))


def _answer_half_matches(world, choose, listed, renamed):
    """A script must not guess who is who. The officer then corrects those members by hand."""
    world.say(f"only the number tells who {' and '.join(it.name for it in renamed.values())} is")
    with _refused_script(world, choose, listed, remove=True):
        for person, edited in renamed.items():
            _edit(world, choose, person, edited)


def _import_another_name(world, choose):
    """A whole list has a voter under another name and address, and without their number."""
    club = world.club
    groups = _voting_groups(world)
    voters = [it for it in club.members if any(each.rights(it) for each in club.occasions)]
    if voters := [each for each in voters if each.group in groups]:
        other = copy(person := choose.one("who", voters))
        other.name, other.email = new_name(choose, club.people), new_address(choose)
        other.number = ""
        listed = [other if each is person else each for each in club.members]
        with _refused_script(world, choose, listed, remove=choose.chance("remove")):
            world.say(f"nothing told that {other.name} is {person}")


@contextmanager
def _refused_script(world, choose, listed, *, remove):
    """Import without `--new-people`, and stay at the command line."""
    officer = world.officer
    mishap = world.mishap
    world.officer = CommandLine(world)
    world.mishap = None
    options = {"remove": remove, "replace_codes": False, "are_new": False}
    world.attempt(import_people, world, choose, listed, allowed=False, **options)
    world.allowed.pop()
    yield
    world.officer = officer
    world.mishap = mishap


def add_member(world, choose):
    club = world.club
    _add(world, choose, _joiner(world, choose, club.people, club.members))


def _add(world, choose, person):
    club = world.club
    world.say(f"{person.line} joins")
    is_namesake = any(each.name == person.name for each in club.members)
    former = (it for it in club.people if not (it.code or it.is_erased or it is person))
    is_doubtful = any(set(it.line[:3]) & set(person.line[:3]) - {""} for it in former)
    add = partial(world.officer.add, person, is_namesake=is_namesake, is_doubtful=is_doubtful)
    world.in_own_words(choose, "the share", add)
    admit(world, person)
    catch_up(world, choose)


def edit_member(world, choose):
    person = somebody(world, choose)
    _edit(world, choose, person, _edited(world, choose, person, world.club.people))
    catch_up(world, choose)


def _edit(world, choose, person, edited):
    club = world.club
    replace = person.email not in {"", edited.email} and club.allows_new_code(person)
    replace = replace and club.has_codes_left(person) and choose.chance("replace code", 0.7)
    replace |= club.has_electorates and person.email not in {"", edited.email}
    world.say(f"{person.line} becomes {edited.line}{', with a new code' * replace}")
    allowed = not (club.freezes and _changes_rights(person, edited))
    edit = partial(world.officer.edit, person, edited, replace_code=replace)
    if world.attempt(world.in_own_words, choose, "the share", edit, allowed=allowed):
        correct(world, person, edited)
        club.regroup(person, edited.group, edited.weight)
        if replace:
            world.issue_code(person)


def remove_member(world, choose):
    club = world.club
    if len(club.members) <= MIN_MEMBERS:
        raise NothingToDoError
    person = somebody(world, choose)
    world.say(f"{person}")
    if world.attempt(world.officer.remove, person, allowed=not club.freezes):
        club.remove(person)
        if club.open and choose.chance("by mistake"):
            _add(world, choose, person)


def new_code(world, choose):
    if world.club.has_electorates and choose.chance("for one election"):
        replace_code(world, choose)
        catch_up(world, choose)
        return
    person = somebody(world, choose)
    allowed = world.club.allows_new_code(person)
    if allowed and not world.club.has_codes_left(person):
        raise NothingToDoError
    world.say(f"for {person}")
    if world.attempt(world.officer.new_code, person, allowed=allowed):
        recode(world, person)
        catch_up(world, choose)


def recode(world, person):
    world.issue_code(person)
    world.club.replace_unused_codes(person)


def erase(world, choose):
    club = world.club
    former = [each for each in club.people if not each.code and not each.is_erased]
    is_former = len(club.members) <= MIN_MEMBERS or (former and choose.chance("former", 0.7))
    person = choose.one("who", former if is_former else club.members)
    world.say(f"{person}")
    if world.attempt(world.officer.erase, person, allowed=club.allows_erasure(person)):
        club.remove(person)
        person.is_erased = True
