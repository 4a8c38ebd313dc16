"""The routes for the member list."""

from starlette.routing import Route

from quorate_web.desk.members import (
    erasure,
    import_progress,
    member,
    member_sets,
    roll,
    roll_import,
)

_POST = ["POST"]
ROUTES = [
    Route("/roll", roll.roll),
    Route("/roll/import", roll_import.upload_form),
    Route("/roll/upload", roll_import.upload, methods=_POST),
    Route("/roll/columns", roll_import.columns),
    Route("/roll/look", roll_import.first_look),
    Route("/roll/look", roll_import.preview_import, methods=_POST),
    Route("/roll/begin", roll_import.start_import, methods=_POST),
    Route("/roll/progress", import_progress.progress),
    Route("/roll/progress/now", import_progress.progress_now),
    Route("/roll.csv", roll.export),
    Route("/roll/sets", member_sets.overview),
    Route("/roll/set", member_sets.show),
    Route("/roll/set/create", member_sets.create, methods=_POST),
    Route("/roll/set/add", member_sets.add, methods=_POST),
    Route("/roll/set/remove", member_sets.remove, methods=_POST),
    Route("/roll/set/rename", member_sets.rename, methods=_POST),
    Route("/roll/set/delete", member_sets.delete, methods=_POST),
    Route("/voter", member.show),
    Route("/voter/new", member.new),
    Route("/voter/save", member.save, methods=_POST),
    Route("/voter/reissue", member.reissue, methods=_POST),
    Route("/voter/strike", member.remove, methods=_POST),
    Route("/voter/erase", erasure.ask),
    Route("/voter/erase", erasure.erase, methods=_POST),
    Route("/roll/former", erasure.former),
]
