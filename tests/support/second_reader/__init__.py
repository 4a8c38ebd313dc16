"""A second reader of records, for differential tests: short, and sharing no code with ours.

It was written from docs/security/sealed-format.md, and stops at the first thing
that is wrong. It counts only the methods of `rules.COUNTED_HERE`; of others it looks at the
ballots, the quorum and the withdrawals, not at the count.

Read it as a record is made: `beginning.py` has definition and roll, `ballots.py` the board and the
layers, `deeds.py` the log of actions, `ending.py` what all sign. `rules.py` decides a question,
`meeting.py` has the rules for a meeting's vote, `electorate.py` those for an electorate, and
`paper.py` those for marks. `answers.py` reads an answer, `seats.py` draws the lot and finds the
winners, `write_ins.py` counts again after a review, and `doubts.py` finds the undecided questions.

A members' copy is read in the same way, with `results.py` in place of the count. `voter.py` looks
for one voter's ballot in either copy, and judges `layer` evidence.
"""

from support.second_reader.basis import root
from support.second_reader.ending import members_copy, undecided, wrong
from support.second_reader.voter import complaint, convicted

__all__ = ["complaint", "convicted", "members_copy", "root", "undecided", "wrong"]
