"""The routes for the check before opening, and for its cures."""

from starlette.routing import Route

from quorate_web.desk.hosting import guides, preflight

ROUTES = [
    Route(preflight.PATH, preflight.show),
    Route(preflight.PATH, preflight.submit, methods=["POST"]),
    Route("/going-public", guides.going_public),
    Route("/off-site-backups", guides.off_site_backups),
]
