"""Two officers who do the same at once, one at the command line and one at the desk."""

from functools import partial

from lifecycle.officers.command_line import CommandLine
from lifecycle.officers.desk import Desk

_DONE_ONCE = {
    *("import_list", "add", "edit", "remove", "erase", "mail"),
    *("close", "extend", "open_ballots", "publish", "confirm", "annul", "delete", "resume"),
    *("admit", "dispute"),
    *("check_in", "give_proxy", "revoke_proxy", "open_vote", "close_vote", "end_meeting"),
    *("mark", "count_papers", "finish_paper", "enter_hands"),
}
"""The others are meant to make one more of something each time."""


class Pair:
    """One of them may be refused. `first` does alone what must not be done twice."""

    def __init__(self, world, first):
        self._world = world
        self._first = first

    def __getattr__(self, name):
        return partial(self._act, name)

    def _act(self, name, *arguments, **options):
        makes_more = ("is_namesake", "is_doubtful", "replace_code", "replace_codes")
        if name not in _DONE_ONCE or any(map(options.get, makes_more)):
            return getattr(self._first, name)(*arguments, **options)
        refusals = self._world.race(
            *(
                partial(getattr(each(self._world), name), *arguments, **options)
                for each in (CommandLine, Desk)
            )
        )
        if all(refusals):
            raise refusals[0]
        assert name != "mark" or any(refusals), "both officers hand out a paper"
        return None
