"""The routes for the organisation's settings, the check of the desk's files and the audit log."""

from starlette.routing import Route

from quorate_web.desk.settings import alerts, audit_log, check, organisation, recovery

_POST = ["POST"]
ROUTES = [
    Route("/settings", organisation.settings),
    Route("/settings", organisation.save, methods=_POST),
    Route("/welcome", organisation.welcome, methods=_POST),
    Route("/settings/zone", organisation.assume_zone, methods=_POST),
    Route("/settings/alerts", alerts.show),
    Route("/settings/alerts", alerts.save, methods=_POST),
    Route("/settings/check", check.check, methods=["GET", *_POST]),
    Route(recovery.PATH, recovery.show),
    Route(recovery.PATH, recovery.download, methods=_POST),
    Route("/log", audit_log.log),
    Route("/log.json", audit_log.log_file),
    Route("/looks/organisation.toml", organisation.public_settings),
]
