"""A meeting changes after its invitation, and every member must learn of it."""

from collections import Counter

from lifecycle.officers.desk import Desk
from lifecycle.results import words_of
from support.services.mail_server import text_of


def move_meeting(world, choose):
    """Move the planned meeting, and tell its members."""
    meeting = world.club.meeting
    year = choose.pick("year", range(2040, 2090))
    world.log(f"{meeting} moves to {year}")
    Desk(world).move_meeting(meeting, f"{year}-03-14T19:07")
    tell_of_changes(world, meeting, str(year), "19:07")


def tell_of_changes(world, meeting, *news):
    """Send the one mail that the desk offers, and print the letters. Return each member's text.

    Every member must read all of `news`, which is the same in every language.
    """
    post = world.post
    post.deliver()
    members = list(filter(meeting.rights, world.club.members))
    assert _is_untold(world, meeting), f"the desk hides that {meeting} has changed"
    world.officer.mail(meeting, "correction")
    delivered = post.deliver()
    readers = Counter(person for person, _ in delivered)
    expected = Counter(filter(post.reaches, members))
    assert readers == expected, f"{readers} are mailed the changes, and not {expected}"

    texts = {person: text_of(mail) for person, mail in delivered}
    unreached = [member for member in members if member not in texts]
    if unreached:
        _, pages = world.officer.print_letters(meeting, "correction")
        letters = [words_of(letter) for letter in pages.split('<article class="letter">')[1:]]
        assert len(letters) == len(unreached), f"{len(letters)} letters are for {unreached}"
        for member in unreached:
            texts[member] = next((letter for letter in letters if member.name in letter), "")
    for member, text in texts.items():
        lacking = [words for words in news if words not in text]
        assert not lacking, f"{member} is not told of {lacking}: {text}"
    assert not _is_untold(world, meeting), f"the desk still wants to tell of {meeting}"
    return texts


def _is_untold(world, meeting):
    page = world.installation.browser.get("/meeting", params={"name": meeting.name})
    return "The meeting has changed" in page.text
