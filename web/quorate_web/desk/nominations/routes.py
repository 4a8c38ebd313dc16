"""The routes for nominations."""

from starlette.routing import Route

from quorate_web.desk.nominations import calls, nominees

_POST = ["POST"]
ROUTES = [
    Route("/nominations", calls.show),
    Route("/nominations/call", calls.make, methods=_POST),
    Route("/nominations/take-over", calls.take_over, methods=_POST),
    Route("/nominations/change", calls.change, methods=_POST),
    Route("/nominations/close", calls.close, methods=_POST),
    Route("/nominations/delete", calls.delete, methods=_POST),
    Route("/nominations/question", calls.assign, methods=_POST),
    Route("/nominations/fill", calls.fill, methods=_POST),
    Route("/nominations/declare", calls.declare, methods=_POST),
    Route("/nominations/undeclare", calls.take_back_declaration, methods=_POST),
    Route("/nominations/mail", calls.mail_declarations, methods=_POST),
    Route("/nominations/record", calls.record),
    Route("/nominations/letters", calls.letters),
    Route("/nominations/nominee", nominees.show),
    Route("/nominations/photo", nominees.photo),
    Route("/nominations/enter", nominees.enter, methods=_POST),
    Route("/nominations/remove", nominees.remove_entry, methods=_POST),
    Route("/nominations/match", nominees.match, methods=_POST),
    Route("/nominations/answer", nominees.answer, methods=_POST),
    Route("/nominations/confirm", nominees.confirm, methods=_POST),
    Route("/nominations/refuse", nominees.refuse, methods=_POST),
    Route("/nominations/reopen", nominees.take_back_refusal, methods=_POST),
]
