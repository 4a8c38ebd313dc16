"""Faults that a release has had, each put back by editing its fix out of the running code."""

import inspect
import textwrap
from contextlib import ExitStack, contextmanager
from pkgutil import resolve_name
from types import CodeType

MUTATIONS = {
    "equal-votes-sorted-by-weight": [
        (
            "quorate_client.sealed.definition:build_definition",
            "by_heads = is_stated",
            "by_heads = False",
        ),
    ],
    "withheld-ballots-decide": [
        ("quorate_counting.withheld:could_change", "if not votes or", "if True or"),
    ],
    "new-motion-counts-heads": [
        ("quorate_office.meetings.weighting:weigh", "rule = rule_of(meeting)", "rule = None"),
        (
            "quorate_web.desk.meetings.meeting_votes:_new_fields",
            "weighting.rule_of(meeting)",
            "False",
        ),
    ],
    "restore-annuls-result": [
        (
            "quorate_operations.recovery.sealed:SealedRestore.amend",
            "batch.commands.add(hold_election=hold)",
            (
                "_annul(batch, definition, registrar) if definition.title in self.held else "
                "batch.commands.add(hold_election=hold)"
            ),
        ),
    ],
    "number-passes-code-on": [
        ("quorate_office.roll.matching:Matcher._match", " and self._has_similar_name(*at)", ""),
    ],
    "refusal-overwrites-code": [
        ("quorate_office.roll.apply:RollUpdater.replace_codes", "undo_from(result.done)", "pass"),
    ],
    "new-code-does-not-log-in": [
        ("quorate_office.roll.apply:RollUpdater._activate", "self.publish(voters)", "pass"),
    ],
    "proxy-outlives-member": [("quorate_office.roll.cards:end_proxies", "set(removed)", "set()")],
    "latecomer-is-invited": [
        (
            "quorate_office.letters.recipients:AddressBook.excluded",
            "self._client.who_is_excluded(self._election.name, numbers=numbers)",
            "frozenset()",
        ),
    ],
}
"""By name: each function, the text of its fix, and what stands there instead."""


@contextmanager
def mutated(name):
    """Run with a fault of `MUTATIONS`, or with None as the product is."""
    with ExitStack() as stack:
        for path, fix, fault in MUTATIONS[name] if name else ():
            function = resolve_name(path)
            source = textwrap.dedent(inspect.getsource(function))
            assert source.count(fix) == 1, f"{path} has changed; update the mutation {name}"
            module = compile(source.replace(fix, fault), f"<{name}>", "exec")
            [code] = (
                it
                for it in module.co_consts
                if isinstance(it, CodeType) and it.co_name == function.__name__
            )
            stack.callback(setattr, function, "__code__", function.__code__)
            function.__code__ = code
        yield
