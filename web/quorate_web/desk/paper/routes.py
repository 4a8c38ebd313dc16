"""The routes for paper ballots."""

from starlette.routing import Route

from quorate_web.desk.paper import counting, marking, printing

_POST = ["POST"]
ROUTES = [
    Route("/paper", marking.page),
    Route("/paper/find", marking.find, methods=_POST),
    Route("/paper/mark", marking.mark, methods=_POST),
    Route("/paper/print", printing.page),
    Route("/paper/ballots", printing.ballots),
    Route("/paper/planned", printing.planned),
    Route("/paper/slips", printing.slips),
    Route("/paper/marks", printing.marks),
    Route("/paper/count", counting.page),
    Route("/paper/add", counting.add_paper, methods=_POST),
    Route("/paper/totals", counting.add_totals, methods=_POST),
    Route("/paper/remove", counting.remove, methods=_POST),
    Route("/paper/summary", counting.summary_page),
    Route("/paper/finish", counting.finish, methods=_POST),
    Route("/paper/finish-unmarked", counting.finish_unmarked, methods=_POST),
]
