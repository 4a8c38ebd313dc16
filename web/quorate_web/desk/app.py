"""The desk's ASGI application: its routes and middleware."""

from starlette.applications import Starlette
from starlette.exceptions import HTTPException
from starlette.middleware import Middleware
from starlette.routing import Mount, Route

from quorate_web.desk import (
    attachments,
    audit_log,
    auth,
    decisions,
    drafts,
    elections,
    home,
    key_holder,
    letters,
    mail,
    mail_account,
    member,
    organisation,
    practice,
    results,
    roll,
    roll_import,
    sealed,
    trustees,
    turnout,
)
from quorate_web.desk.auth import AuthMiddleware, DeskSecret
from quorate_web.desk.request import LOGIN_PATH, RESPONSE_PATH, DeskSite, answer, http_error
from quorate_web.middleware.logs import AccessLogMiddleware, ErrorMiddleware
from quorate_web.middleware.security import (
    BodyLimitMiddleware,
    CsrfMiddleware,
    SecurityHeadersMiddleware,
)
from quorate_web.static_files import StaticFilesApp
from quorate_web.views import ballot, site
from quorate_web.views.elections import result_file

MAX_BODY_BYTES = 64 << 20
"""A list of 500,000 voters has 20 MiB, and a trustee's opening can be larger."""

_POST = ["POST"]
_ROUTES = [
    Route("/", home.home),
    Route(LOGIN_PATH, auth.login_form),
    Route(LOGIN_PATH, auth.log_in, methods=_POST),
    Route(RESPONSE_PATH, answer),
    Route("/turnout", turnout.turnout),
    Route("/turnout/now", turnout.turnout_now),
    Route("/roll", roll.roll),
    Route("/roll/import", roll_import.upload_form),
    Route("/roll/upload", roll_import.upload, methods=_POST),
    Route("/roll/columns", roll_import.columns),
    Route("/roll/look", roll_import.preview_import, methods=_POST),
    Route("/roll/begin", roll_import.start_import, methods=_POST),
    Route("/roll/progress", roll_import.progress),
    Route("/roll/progress/now", roll_import.progress_now),
    Route("/roll.csv", roll.export),
    Route("/voter", member.show),
    Route("/voter/new", member.new),
    Route("/voter/save", member.save, methods=_POST),
    Route("/voter/reissue", member.reissue, methods=_POST),
    Route("/voter/strike", member.remove, methods=_POST),
    Route("/letters", letters.letters),
    Route("/letters", letters.write, methods=_POST),
    Route("/letters/print", letters.printable),
    Route("/mail", mail.mail),
    Route("/mail/write", mail.write, methods=_POST),
    Route("/mail/pause", mail.pause, methods=_POST),
    Route("/mail/resend", mail.resend, methods=_POST),
    Route("/mail/schedule", mail.schedule, methods=_POST),
    Route("/mail/bounces", mail.read_bounces, methods=_POST),
    Route("/mail/outbox", mail.outbox),
    Route("/settings/mail", mail_account.show),
    Route("/settings/mail", mail_account.save, methods=_POST),
    Route("/draft/templates", drafts.templates),
    Route("/draft/preview", drafts.preview, methods=_POST),
    Route("/draft/new", drafts.new),
    Route("/draft/edit", drafts.edit),
    Route("/draft/write", drafts.write, methods=_POST),
    Route("/draft", drafts.draft),
    Route("/draft/announce", drafts.announce, methods=_POST),
    Route("/draft/discard", drafts.discard, methods=_POST),
    Route("/ballot", drafts.ballot, methods=["GET", "POST"]),  # as voters have them
    Route("/attachments/{digest}", attachments.photo),
    Route("/review", drafts.review, methods=_POST),
    Route("/cast", drafts.cast_preview, methods=_POST),
    Route("/election", elections.election),
    Route("/election/now", elections.counted),
    Route("/election/extend", elections.extend, methods=_POST),
    Route("/election/close", elections.close, methods=_POST),
    Route("/election/annul", elections.annul, methods=_POST),
    Route("/election/publish", elections.publish, methods=_POST),
    Route("/election/confirm", elections.confirm, methods=_POST),
    Route("/election/withdraw", decisions.withdraw, methods=_POST),
    Route("/election/casting-vote", decisions.casting_vote, methods=_POST),
    Route("/election/runoff", decisions.runoff, methods=_POST),
    Route("/sealed", sealed.sealed),
    Route("/sealed/edit", drafts.edit_sealed),
    Route("/sealed/paper", sealed.download_for_trustees),
    Route("/sealed/take", sealed.upload_trustee_file, methods=_POST),
    Route("/sealed/go-on", sealed.next_step, methods=_POST),
    Route("/secret", key_holder.draft),
    Route("/secret/backup", key_holder.download_backup),
    Route("/secret/backup", key_holder.save_backup, methods=_POST),
    Route("/secret/announce", key_holder.announce, methods=_POST),
    Route("/secret/again", key_holder.start_again, methods=_POST),
    Route("/secret/restore", key_holder.restore, methods=_POST),
    Route("/secret/open", key_holder.open_ballots, methods=_POST),
    Route("/trustees/invite", trustees.invite, methods=_POST),
    Route("/trustees/remind", trustees.remind, methods=_POST),
    Route("/trustees/new-link", trustees.renew_link, methods=_POST),
    Route("/trustees/lost", trustees.declare_lost, methods=_POST),
    Route("/record", sealed.record),
    Route("/hand-in", sealed.upload_opening, methods=_POST),
    Route("/sealed/lengthen", sealed.extend_opening, methods=_POST),
    Route("/sealed/lost", sealed.declare_key_lost, methods=_POST),
    Route("/sealed/in-spite", sealed.override_evidence, methods=_POST),
    Route("/practice", practice.confirm_end),
    Route("/practice/begin", practice.begin, methods=_POST),
    Route("/practice/end", practice.end, methods=_POST),
    Route("/going-public", practice.going_public),
    Route("/settings", organisation.settings),
    Route("/settings", organisation.save, methods=_POST),
    Route("/log", audit_log.log),
    Route("/log.json", audit_log.log_file),
    Route("/result", results.result),
    Route("/result.{form:str}", result_file),
    Route("/certificate", results.certificate),
    Route("/about", site.about_page),  # where a preview's links lead
    Route("/check", ballot.check_form),
    Route("/check", ballot.check, methods=_POST),
    Route("/looks/colours.css", site.colours),
    Route("/looks/logo", site.logo),
    Mount("/looks", StaticFilesApp()),
    Mount("/booth", StaticFilesApp()),  # the style is there
]


def make_desk(desk: DeskSite, key: DeskSecret) -> Starlette:
    """Return the desk's application, protected by `key`."""
    app = Starlette(
        routes=_ROUTES,
        middleware=[
            Middleware(AccessLogMiddleware),
            Middleware(SecurityHeadersMiddleware, (), secure=False),
            Middleware(CsrfMiddleware, (), loopback_only=True),
            Middleware(AuthMiddleware, key),
            Middleware(BodyLimitMiddleware, MAX_BODY_BYTES),
            Middleware(ErrorMiddleware),
        ],
        exception_handlers={HTTPException: http_error},
        lifespan=turnout.sampling,
    )
    app.state.site = desk
    app.state.key = key
    return app
