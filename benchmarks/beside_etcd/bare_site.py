"""The seven responses of a voter without scripts, from Starlette and Jinja alone: the floor.

python -m beside_etcd.bare_site PORT FOLDER, where FOLDER has web.pem and web.key.
"""

import sys

import jinja2
import uvicorn
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import HTMLResponse, RedirectResponse, Response
from starlette.routing import Route

_PAGE = jinja2.Template(
    "<!doctype html><title>{{ title }}</title><h1>{{ title }}</h1><form>"
    '{% for name, value in fields %}<input type="hidden" name="{{ name }}" value="{{ value }}">'
    "{% endfor %}</form>"
    "{% for line in range(40) %}<p>Line {{ line }} of {{ title }}</p>{% endfor %}",
    autoescape=True,
)
_REDIRECTS = {"login": "/welcome", "welcome": "/ballot", "cast": "/receipt"}


async def respond(request: Request) -> Response:
    """Read the form, and respond with a page or a redirect."""
    name, form = request.path_params["name"], await request.form()
    if name in _REDIRECTS:
        response = RedirectResponse(_REDIRECTS[name], 303)
        response.set_cookie("session", name, secure=True, httponly=True)
        return response
    title = "Your ballot is counted" if name == "receipt" else name
    return HTMLResponse(_PAGE.render(title=title, fields=form.items()))


if __name__ == "__main__":
    uvicorn.run(
        Starlette(routes=[Route("/{name:path}", respond, methods=["GET", "POST"])]),
        port=int(sys.argv[1]),
        loop="uvloop",
        http="httptools",
        ssl_certfile=f"{sys.argv[2]}/web.pem",
        ssl_keyfile=f"{sys.argv[2]}/web.key",
        backlog=4096,
        timeout_keep_alive=60,
        log_level="error",
    )
