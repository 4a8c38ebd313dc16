"""The routes for setting up the members' sign-in, and for linking their accounts."""

from starlette.routing import Route

from quorate_web.desk.sign_in import attempts, provider

_POST = ["POST"]
ROUTES = [
    Route(provider.PATH, provider.show),
    Route(provider.PATH, provider.save, methods=_POST),
    Route(f"{provider.PATH}/off", provider.turn_off, methods=_POST),
    Route("/roll/attempts", attempts.show_all),
    Route("/roll/attempts/dismiss", attempts.dismiss, methods=_POST),
    Route("/roll/attempt", attempts.show),
    Route("/roll/attempt/link", attempts.link, methods=_POST),
    Route("/roll/other-names", attempts.show_other_names),
    Route("/roll/other-names", attempts.accept_name, methods=_POST),
    Route("/voter/unpin", attempts.unpin, methods=_POST),
]
