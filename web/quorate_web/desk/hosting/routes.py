"""The routes of the check before opening, and of the guides that its failures link to."""

from starlette.routing import Route

from quorate_web.desk.hosting import before_opening, guides

ROUTES = [
    Route(before_opening.PATH, before_opening.show),
    Route(before_opening.PATH, before_opening.submit, methods=["POST"]),
    Route("/going-public", guides.going_public),
    Route("/off-site-backups", guides.off_site_backups),
    Route("/members-portal", guides.portal),
]
