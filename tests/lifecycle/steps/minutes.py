"""Mailing the minutes of a meeting that has ended."""

from collections import Counter

from lifecycle.results import words_of
from support.services.mail_server import text_of


def mail_minutes(world, choose):
    """Mail the minutes to the members who lack them. They must be as at the meeting's end."""
    meeting = choose.pick("which", world.club.past_meetings)
    members = filter(meeting.rights, world.club.members)
    lacking = set(filter(world.post.reaches, members)) - meeting.minutes_readers
    world.log(f"{len(lacking)} members have yet to get the minutes of {meeting}")
    world.officer.mail(meeting, "minutes")
    delivered = world.post.deliver()
    readers = Counter(person for person, _ in delivered)
    assert readers == Counter(lacking), f"{readers} get the minutes, and not {lacking}"
    votes = [vote for vote in world.club.elections if vote.meeting is meeting]
    for person, mail in delivered:
        [attachment] = mail.iter_attachments()
        minutes = words_of(attachment.get_content())
        assert all(vote.id in minutes for vote in votes), f"the minutes of {person} lack a vote"
        assert "code=" not in text_of(mail), f"the minutes' mail gives {person} a code"
    meeting.minutes_readers |= lacking
