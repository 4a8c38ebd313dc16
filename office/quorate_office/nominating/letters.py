"""Letters about a call, for members whom mail does not reach. Each has its link as a QR code."""

from collections.abc import Iterable

from quorate_office.accounts.address import NOMINATE_PATH
from quorate_office.letters.wording import Wording
from quorate_office.nominating.calls import LiveCall
from quorate_office.nominating.links import format_token, token_of
from quorate_office.nominating.notices import Ending, Notice, news_by_login
from quorate_office.organisation.settings import Organisation
from quorate_office.printing.qr_code import qr_svg
from quorate_office.printing.templates import print_template
from quorate_office.roll.directory import Member

LETTERS_PER_PAGE = 500


def render_letters(
    live: LiveCall, organisation: Organisation, portal: str, members: Iterable[Member]
) -> str:
    """Return a page with a sheet for each member: their news, and the call or its declarations."""
    news = news_by_login(live)
    ending = Ending(live)
    letters = list[dict[str, object]]()
    for member in members:
        notice = Notice(live, organisation, portal, member)
        paragraphs = [*notice.news(news.get(member.login_id, ())), *notice.invitation()]
        declarations = notice.declarations(ending.declarations(member))
        heading = notice.gettext("Call for nominations: %(title)s")
        if declarations:
            heading = notice.gettext("Result of the nominations: %(title)s")
        letters.append(
            {
                "notice": notice,
                "text": Wording(notice.language),
                "heading": heading % {"title": notice.title},
                "paragraphs": declarations or paragraphs,
                "has_link": not declarations,
                "code": format_token(token_of(live.call, member)),
                "qr_label": notice.gettext("QR code with your personal link"),
                "qr_code": qr_svg(notice.link),
            }
        )
    return print_template("nominating/letter.html", organisation.language).render(
        language=organisation.language,
        text=Wording(organisation.language),
        title=live.ballot.title,
        paper="auto",
        organisation=organisation.name,
        page=portal + NOMINATE_PATH,
        letters=letters,
    )
