"""The routes for meetings."""

from starlette.routing import Route

from quorate_web.desk.meetings import (
    chair,
    codes,
    door,
    hands,
    meeting_key,
    meeting_votes,
    meetings,
)

_POST = ["POST"]
ROUTES = [
    Route("/meetings", meetings.meetings),
    Route("/meeting/settings", meetings.settings),
    Route("/meeting/settings", meetings.save, methods=_POST),
    Route("/meeting/delete", meetings.delete, methods=_POST),
    Route("/meeting/disclose", meetings.disclose, methods=_POST),
    Route("/meeting/codes", codes.codes),
    Route("/meeting/codes", codes.act, methods=_POST),
    Route("/meeting/dispute", codes.dispute, methods=_POST),
    Route("/meeting/minutes", meetings.minutes),
    Route("/meeting/vote", meeting_votes.form),
    Route("/meeting/vote", meeting_votes.save, methods=_POST),
    Route("/meeting/vote/delete", meeting_votes.delete, methods=_POST),
    Route("/meeting", chair.chair),
    Route("/meeting/projector", chair.projector),
    Route("/meeting/begin", chair.begin, methods=_POST),
    Route("/meeting/end", chair.end, methods=_POST),
    Route("/meeting/show", chair.show_vote, methods=_POST),
    Route("/meeting/allow-paper", chair.allow_paper, methods=_POST),
    Route("/meeting/hands", hands.form),
    Route("/meeting/hands", hands.enter, methods=_POST),
    Route("/meeting/open", chair.open_vote, methods=_POST),
    Route("/meeting/close", chair.close_vote, methods=_POST),
    Route("/meeting/publish", chair.publish, methods=_POST),
    Route("/meeting/annul", chair.annul, methods=_POST),
    Route("/meeting/casting-vote", chair.casting_vote, methods=_POST),
    Route("/meeting/runoff", chair.runoff, methods=_POST),
    Route("/meeting/repeat", chair.repeat, methods=_POST),
    *door.ROUTES,
    Route("/meeting/secret", meeting_key.secret_votes),
    Route("/meeting/secret", meeting_key.set_up, methods=_POST),
    Route("/meeting/secret/tellers", meeting_key.invite_tellers, methods=_POST),
    Route("/meeting/secret/backup", meeting_key.save_backup, methods=_POST),
    Route("/meeting/secret/sheet", meeting_key.save_backup, methods=_POST),
    Route("/meeting/secret/test", meeting_key.try_passphrase, methods=_POST),
    Route("/meeting/secret/renew", meeting_key.renew_passphrase, methods=_POST),
    Route("/meeting/secret/restore", meeting_key.restore, methods=_POST),
    Route("/meeting/secret/delete", meeting_key.delete_key, methods=_POST),
]
