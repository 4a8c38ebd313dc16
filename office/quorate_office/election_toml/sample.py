"""An example of an election's file."""

from datetime import datetime, timedelta

_EXAMPLE = """\
# An election. Change this file, then: quorate election draft board.toml
# Only officers see a draft. You can change it until you announce it.

name = "board"                         # what people type: quorate vote board
title = "Board of the sailing club"
groups = ["members"]                   # the groups that may vote; or name members: voters = [...]
# opens = {opens}    # without it: as soon as it is announced
ends = {ends}       # can be postponed, but not brought forward

# close_by_hand = true                 # officers may end it early
# publish_by_hand = true               # the result waits for: quorate election publish board
# revote = true                        # voters may vote again; the last ballot counts
# weighted = true                      # if members have weights: count them; false: one vote each
# turnout = "officers"                 # who sees how many have voted while it is open
# quorum = {{ at_least = "1/3" }}        # with fewer ballots, nothing is decided
# export = true                        # publish the rankings; a rare one can identify a voter

# codes = "lasting"                    # without it: new codes that vote in this election alone
# audience = "public"                  # without it: only members, trustees and auditors read it
# latecomers = 10                      # how many you may add later: quorate election admit
# officers_see_voters = true           # officers see who has voted, in a secret ballot too
# paper = "7d"                         # paper ballots too, entered up to 7 days after the end

sealed = false                         # a node's operator can find out how people voted
# For a secret ballot, replace that line and the title with key_holder = "officer", or with:
#     trustees = ["Fay", "Gus", "Hal"]

[[questions]]
text = "Who shall chair the club?"
choices = ["Ann Archer", "Ben Bold"]

[[questions]]
text = "Which two shall assist?"
choices = ["Cyn Cole", "Dee Dunn", "Eli East"]
seats = 2                              # voters choose one or two
# method = "cumulative"                # or give both votes to one: docs/guides/bylaws.md

[[questions]]
text = "On which day shall we meet? Put them in order."
choices = ["Monday", "Thursday", "Saturday"]
method = "irv"                         # others: docs/reference/counting-methods.md

[[questions]]
text = "Shall the fee rise to 75 euros?"
method = "motion"                      # yes, no or abstain: docs/guides/motions-and-quorum.md
# yes = "Raise the fee"                # your own words for the answers
# no = "Keep the fee"
# abstain = "Abstain"
# majority = {{ at_least = "2/3" }}      # without it: more yes than no
# heads_majority = {{ more_than = "1/2" }}  # if it is weighted: a majority of the voters too
"""
_EVENING = 20
_OPEN_DAYS = 7


def example(now: datetime) -> str:
    """Return an example file for an election that ends in a week, at 20:00 local time."""
    local = now.astimezone()
    evening = local.replace(hour=_EVENING, minute=0, second=0, microsecond=0)
    opens = evening + timedelta(days=1)
    ends = evening + timedelta(days=_OPEN_DAYS)
    return _EXAMPLE.format(opens=opens.isoformat(), ends=ends.isoformat())
