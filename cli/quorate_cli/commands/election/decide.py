"""`quorate election decide`: the desk's short form for a board's decision by e-mail."""

from collections.abc import Iterator, Sequence
from enum import StrEnum
from typing import Annotated

import typer

from quorate_cli.commands.mail import send
from quorate_cli.options.actions import require_done
from quorate_cli.options.codes import CodesOption, load_codes
from quorate_cli.options.common import (
    EndOption,
    ForOption,
    Settings,
    check_names,
    future_end_time,
    with_settings,
)
from quorate_cli.options.mailer import MailOptions
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.times import format_time
from quorate_counting.publishing.rule_wording import describe_rules
from quorate_office.committees.decisions import (
    Choices,
    DecisionPlan,
    Proposal,
    open_decision,
    plan_decision,
)
from quorate_office.mail import Request
from quorate_office.mail.ledger import BusyError
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.member_sets import MemberSets
from quorate_office.roll.named_voters import resolve


class Rule(StrEnum):
    """The keys of `quorate_office.committees.decisions.RULES`."""

    VOTING = "voting"
    ALL = "all"
    CONSENT = "consent"


@with_settings
def decide(  # noqa: PLR0913 - the fields of the form
    settings: Settings,
    wording: Annotated[
        str, typer.Argument(metavar="WORDING", help="What is decided, word for word.")
    ],
    *,
    committee: Annotated[
        str, typer.Option("--committee", metavar="NAME", help="A committee named at the desk.")
    ],
    rule: Annotated[
        Rule,
        typer.Option(
            "--rule", help="A majority of those voting, a majority of all, or everybody's consent."
        ),
    ],
    description: Annotated[
        str, typer.Option("--description", metavar="TEXT", help="A text in Markdown.")
    ] = "",
    leave_out: Annotated[
        list[str] | None,
        typer.Option(
            "--leave-out",
            metavar="NAME",
            help="A director with a conflict of interest, by name, address or member number. "
            "Repeatable, for fewer than half of the committee.",
            callback=check_names,
        ),
    ] = None,
    reason: Annotated[
        str,
        typer.Option(
            "--reason",
            metavar="TEXT",
            help="Why they are left out. It goes into the description, and can never be erased.",
        ),
    ] = "",
    duration: ForOption = None,
    end: EndOption = None,
    codes: CodesOption = None,
    yes: YesOption = False,
) -> None:
    """Ask a board or a committee for a decision, and mail its members.

    For the registrar. Each member has one vote, which stands beside their name. The decision
    closes when the last one has voted. A running desk sends a reminder and the result. Without
    one, use `quorate mail remind` and `quorate mail results`. With the same --end, repeating the
    command opens no second decision.

    Example: quorate election decide "We hire Fox Ltd." --committee Board --rule consent --for 7d
    --leave-out "Fay Fox" --reason "A director owns the firm."
    """
    code_list = load_codes(codes)
    mailer = MailOptions(codes=code_list.path).mailer()
    with settings.client() as client:
        directory = Directory(client, code_list)
        set_id = MemberSets(directory).find(committee).id
        choices = Choices(set_id, rule.value, future_end_time(client, end, duration))
        left_out = resolve(client, code_list, leave_out) if leave_out else []
        logins = [member.login_id for member in left_out]
        proposal = Proposal(wording.strip(), description.strip(), choices, logins, reason)
        plan = plan_decision(directory, mailer, proposal)
        if not plan.is_opened:
            console.print_note(*_plan_lines(plan))
            confirm("Open and send it? It can't be changed afterwards.", yes=yes)
        require_done(open_decision(directory, plan))
    name = plan.written.name
    console.print_note(f"opened: {name}")
    try:
        send(settings, mailer, Request(name), dry_run=False, wait=False, yes=True)
    except BusyError:  # a running desk has found the mail first, or sends it in its turn
        news = f"other mail is being sent; if no desk runs, use `quorate mail invite {name}`"
        console.print_result({"election": name}, news, as_json=settings.json)


def _plan_lines(plan: DecisionPlan) -> Iterator[str]:
    definition = plan.written.definition
    [motion] = definition.questions
    yield from motion.text.splitlines()
    yield from definition.description.splitlines()
    yield f"{plan.member_set.name}: {_join_names(plan.seats.voters)}"
    if plan.seats.left_out:
        yield f"Left out: {_join_names(plan.seats.left_out)}"
    yield from describe_rules(motion)
    yield f"Deadline: {format_time(plan.choices.ends)}"


def _join_names(members: Sequence[Member]) -> str:
    return ", ".join(member.display_name for member in members)
