"""The terminal, the desk and the letters after an election with invitations is annulled."""

from pathlib import Path

import pytest

from support.clubs.invited import LASTING, LASTING_AND_PUBLIC, MEMBERS, USUAL, invited_club
from support.pages.scriptless_officer import officer_at_desk
from support.pages.scriptless_voter import CAST

pytestmark = [pytest.mark.cluster, pytest.mark.long, pytest.mark.extended]

REASON = "A candidate is missing"


@pytest.fixture(scope="module")
def club(tmp_path_factory):
    with invited_club(tmp_path_factory.mktemp("club")) as running:
        yield running


def annul(club, name: str) -> str:
    return club.run(f"election annul {name} --reason '{REASON}' --yes")


@pytest.mark.parametrize(
    ("name", "settings", "exit_code", "status"),
    [("own", USUAL, 7, 403), ("lasting", LASTING, 3, 404)],
)
def test_member_learns_the_reason_and_an_outsider_does_not(club, name, settings, exit_code, status):
    club.announce(name, settings)
    club.invite(name)
    bo = club.visitor(name, "Bo")
    review = bo.review(name, {"q0": "0"})
    assert f"run quorate mail cancellation {name}" in annul(club, name).replace("`", "")

    assert REASON in club.vote(name, "Ada", "Ann", exit_code)
    refusal = bo.press(review, CAST)
    assert REASON in refusal.text
    assert refusal.status == status
    assert REASON in bo.get(f"/ballot?name={name}").text
    assert REASON not in club.outsider().get(f"/result?name={name}").text


def test_election_that_is_announced_again_unchanged_invites_everybody_again(club):
    for _ in range(2):
        club.announce("again", LASTING_AND_PUBLIC)
        assert club.mail("invite", "again").keys() == set(MEMBERS)
        annul(club, "again")
        assert club.mail("cancellation", "again").keys() == set(MEMBERS)


def test_election_announced_again_without_a_cancellation_sends_the_new_codes(club):
    club.announce("twice")
    club.invite("twice")
    first_code = club.codes["twice", "Ada"]
    annul(club, "twice")
    club.announce("twice")
    club.invite("twice")
    assert club.codes["twice", "Ada"] != first_code
    club.vote("twice", "Ada", "Ann")


def test_cancellation_has_no_warning_about_the_end_of_voting_or_about_links(club):
    club.announce("plain")
    club.invite("plain")
    annul(club, "plain")
    assert "warning" not in club.run("mail cancellation plain --yes")


def test_small_print_of_a_removed_election_gives_the_reason(club):
    club.announce("print", 'audience = "public"')
    club.invite("print")
    annul(club, "print")
    assert REASON in club.outsider().get("/small-print?name=print").text


def test_amendments_take_the_number_of_their_motion_and_are_marked_in_the_mail(club):
    club.plan("agm")
    club.invite("agm")
    club.run("meeting begin agm --yes")
    club.run("meeting check-in agm Ada Bo")
    for wording in ("Cut it", "Add the roof"):
        club.run(f"meeting add agm '{wording}' --amends 1")
    club.run("meeting hands agm 1a --for 2 --against 0 --yes")
    club.run("meeting add agm 'Wait a year' --amends 1")
    club.run("meeting end agm --yes")
    results = club.mail("results", "agm")["Ada"]
    for number, wording in (("1a", "Cut it"), ("1b", "Add the roof"), ("1c", "Wait a year")):
        assert f"{number}. Amendment to item 1: {wording}" in results


def test_cancellation_is_refused_if_nobody_was_invited(club):
    club.announce("quiet")
    assert "not been told" not in annul(club, "quiet")
    assert "nobody has had a mail" in club.run("mail cancellation quiet --yes", exit_code=6)


def test_secret_ballot_has_a_cancellation_too(club):
    club.announce("secret", USUAL + '\nkey_holder = "officer"', title="secret")
    club.invite("secret")
    annul(club, "secret")
    assert REASON in club.mail("cancellation", "secret")["Ada"]


def test_desk_offers_the_mail_and_the_letters_until_all_are_told(club):
    for name in ("removed", "kept"):
        club.announce(name, title=f"Title {name}")
        club.invite(name)
    club.vote("kept", "Ada", "Ann")
    untold = "5 invited members have not been told"
    with officer_at_desk(Path.cwd()) as desk:
        desk.open("/election?name=removed")
        assert untold in desk.press("Annul election", {"reason": REASON, "sure": "yes"})
        assert "Title removed" in desk.open("/")
        assert REASON in desk.open("/mail?election=removed")
        desk.open("/letters?election=removed&who=everybody")
        assert "5 letters are ready" in desk.press("Prepare the letters")
        assert REASON in desk.follow("Open the letters")
        assert "Title removed" not in desk.open("/")

        annul(club, "kept")
        assert untold in desk.open("/election?name=kept")
        assert REASON in desk.follow("Tell the members by e-mail")
        club.mail("cancellation", "kept")
        assert untold not in desk.open("/election?name=kept")
