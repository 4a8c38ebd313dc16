"""Two officers who do the same at once, one at the command line and one at the desk."""

from functools import partial

from lifecycle.officers.command_line import CommandLine
from lifecycle.officers.desk import Desk

_DONE_ONCE = {
    *("import_list", "add", "edit", "remove", "erase", "mail"),
    *("close", "extend", "open_ballots", "publish", "confirm", "annul", "delete", "resume"),
    *("admit", "dispute", "review_write_ins"),
    *("check_in", "give_proxy", "revoke_proxy", "open_vote", "close_vote", "end_meeting"),
    *("mark", "count_papers", "finish_paper", "enter_hands"),
}
"""The actions that have the same effect if done twice. The others make something new each time."""
_OPTIONS_THAT_MAKE_MORE = ("is_namesake", "is_doubtful", "replace_code", "replace_codes")
"""With one of these, even such an action makes another member or code each time."""


class Pair:
    """An officer whose every action is a race, in which one of the two may be refused.

    The officer `first` does alone what must not be done twice.
    """

    def __init__(self, world, first):
        self._world = world
        self._first = first

    def __getattr__(self, name):
        return partial(self._act, name)

    def _act(self, name, *arguments, **options):
        makes_more = any(options.get(option) for option in _OPTIONS_THAT_MAKE_MORE)
        if name not in _DONE_ONCE or makes_more:
            return getattr(self._first, name)(*arguments, **options)
        at_command_line = partial(getattr(CommandLine(self._world), name), *arguments, **options)
        at_desk = partial(getattr(Desk(self._world), name), *arguments, **options)
        refusals = self._world.race(at_command_line, at_desk)
        if all(refusals):
            raise refusals[0]
        if name == "mark":
            assert any(refusals), "both officers hand out a paper"
        return None
