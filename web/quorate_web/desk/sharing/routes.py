"""The routes for sharing the office."""

from starlette.routing import Route

from quorate_web.desk.sharing import office, shut_out

_POST = ["POST"]
ROUTES = [
    Route(office.PATH, office.show),
    Route(office.PATH, office.share, methods=_POST),
    Route(f"{office.PATH}/handover", office.handover, methods=_POST),
    Route(f"{office.PATH}/resume", office.resume, methods=_POST),
    Route("/mail/saved", office.saved_mail),
    Route(shut_out.PATH, shut_out.show),
    Route(shut_out.PATH, shut_out.replace_codes, methods=_POST),
]
