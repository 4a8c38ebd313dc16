"""Stand-ins for an OpenID provider and for GitHub, on loopback. They have no login page."""

import json
import time
from base64 import b64decode, urlsafe_b64encode
from collections import Counter
from dataclasses import replace
from hashlib import sha256
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from secrets import token_urlsafe
from threading import Thread
from urllib.parse import parse_qsl, unquote, urlencode, urlsplit

from joserfc import jwk, jwt

from quorate_office.sign_in import Kind, Provider

CLIENT = "quorate"
SECRET = "s3cret+of/the~client"  # noqa: S105 - of the stand-in


class _Handler(BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_GET(self):
        parts = urlsplit(self.path)
        provider = self.server.stand_in
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        provider.requests[parts.path] += 1
        fields = dict(parse_qsl(body or parts.query))
        if provider.is_down:
            status = 503
            content = {}
        else:
            status, content = provider.answer(
                parts.path, fields, self.headers["Authorization"] or ""
            )
        written = b"" if status == 302 else json.dumps(content).encode()
        self.send_response_only(status)
        date_s, age_s = provider.dates.get(parts.path, (0, 0))
        self.send_header("Date", self.date_time_string(time.time() + date_s))
        if age_s:
            self.send_header("Age", str(age_s))
        if status == 302:
            self.send_header("Location", content)
        else:
            self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(written)))
        self.end_headers()
        self.wfile.write(written)

    do_POST = do_GET  # noqa: N815


class _Server:
    """`/authorize` sends the browser back at once, as `user`. `tls` is a server's SSLContext."""

    def __init__(self, tls=None):
        self._server = ThreadingHTTPServer(("127.0.0.1", 0), _Handler, bind_and_activate=False)
        self._server.request_queue_size = 128
        self._server.server_bind()
        self._server.server_activate()
        if tls:
            self._server.socket = tls.wrap_socket(self._server.socket, server_side=True)
        self._server.stand_in = self
        origin = "https://localhost" if tls else "http://127.0.0.1"
        self.url = f"{origin}:{self._server.server_port}"
        self.requests = Counter()
        self.is_down = False
        self.asked = {}
        self.dates = {}  # by path: the seconds that its Date is ahead, and its Age
        self._codes = {}
        self._tokens = {}

    def __enter__(self):
        Thread(target=self._server.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self._server.shutdown()
        self._server.server_close()

    def _authorize(self, fields):
        self.asked = fields
        code = token_urlsafe(16)
        self._codes[code] = fields, self._signed_in()
        query = urlencode({"code": code, "state": fields["state"]})
        return 302, f"{fields['redirect_uri']}?{query}"

    def _signed_in(self):
        return dict(self.user)

    def _redeem(self, fields):
        """Use up a code, and return its request and user.

        The user is None unless the PKCE verifier and the redirect address match the request.
        """
        asked, user = self._codes.pop(fields.get("code"), ({}, None))
        digest = sha256(fields.get("code_verifier", "").encode()).digest()
        challenge = urlsafe_b64encode(digest).decode().rstrip("=")
        has_verifier = challenge == asked.get("code_challenge")
        has_redirect = fields.get("redirect_uri") == asked.get("redirect_uri")
        if has_verifier and has_redirect:
            return asked, user
        return asked, None

    def _access_token(self, user):
        token = token_urlsafe(16)
        self._tokens[f"Bearer {token}"] = user
        return token


class StandIn(_Server):
    """An OpenID provider.

    `claims` and `metadata` override parts of the ID token and of the discovery document, where None
    drops one. `forge` makes the token from its claims. `userinfo` adds to that endpoint's answer.
    """

    def __init__(self, tls=None):
        super().__init__(tls)
        self.user = {
            "sub": "1",
            "preferred_username": "ada",
            "name": "Ada Lovelace",
            "email": "ada@example.org",
            "email_verified": True,
        }
        self.claims = {}
        self.userinfo = {}
        self.metadata = {"code_challenge_methods_supported": ["S256"]}
        self.forge = None
        self.last_token = ""
        self.takes_basic = True
        self.needs_client_id = False
        self.rotate()

    def rotate(self, kind="EC"):
        """Sign with a new key, and withdraw the former one."""
        self.key = jwk.generate_key(kind, "P-256" if kind == "EC" else 2048, auto_kid=True)

    def sign(self, claims, key=None):
        key = key or self.key
        header = {"alg": "ES256" if key.key_type == "EC" else "RS256", "kid": key.kid}
        return jwt.encode(header, claims, key)

    def provider(self, **changes):
        client = {"client_id": CLIENT, "client_secret": SECRET}
        return replace(
            Provider(kind=Kind.OIDC, name="Uni Login", issuer=self.url, **client), **changes
        )

    def answer(self, path, fields, authorization):
        if path == "/.well-known/openid-configuration":
            discovery = {
                "issuer": self.url,
                "authorization_endpoint": f"{self.url}/authorize",
                "token_endpoint": f"{self.url}/token",
                "jwks_uri": f"{self.url}/keys",
                "userinfo_endpoint": f"{self.url}/userinfo",
            }
            return 200, _without_none(discovery | self.metadata)
        if path == "/keys":
            return 200, {"keys": [{"kty": "AKP"}, self.key.as_dict(private=False)]}
        if path == "/authorize":
            return self._authorize(fields)
        if path == "/token":
            return self._token(fields, authorization)
        if path == "/userinfo" and authorization in self._tokens:
            return 200, self._tokens[authorization] | self.userinfo
        return 404, {}

    def _token(self, fields, authorization):
        client = [fields.get("client_id"), fields.get("client_secret")]
        if authorization and "client_id" in fields:  # as Okta
            return 401, {"error": "invalid_request"}
        if self.needs_client_id and "client_id" not in fields:
            return 400, {"error": "invalid_request", "error_description": "no client_id"}
        if authorization and self.takes_basic:
            credentials = b64decode(authorization.split()[1]).decode()
            client = [unquote(part) for part in credentials.split(":")]
        if client != [CLIENT, SECRET]:
            return 401, {"error": "invalid_client"}
        asked, user = self._redeem(fields)
        if user is None:
            return 400, {"error": "invalid_grant"}
        now = int(time.time())
        claims = {
            "iss": self.url,
            "aud": CLIENT,
            "nonce": asked["nonce"],
            "iat": now,
            "auth_time": now,
            "exp": now + 300,
        }
        make_token = self.forge or self.sign
        self.last_token = make_token(_without_none(claims | user | self.claims))
        return 200, {"id_token": self.last_token, "access_token": self._access_token(user)}


class GitHubStandIn(_Server):
    """A GitHub Enterprise Server. As there, the token endpoint reports errors with status 200."""

    def __init__(self, tls=None):
        super().__init__(tls)
        self.user = {"id": 7, "login": "ada", "name": "Ada Lovelace"}
        self.emails = [{"email": "ada@example.org", "verified": True, "primary": True}]
        self.forbidden = {}  # the message of a 403, by path

    def provider(self, **changes):
        client = {"client_id": CLIENT, "client_secret": SECRET}
        return replace(
            Provider(kind=Kind.GITHUB, name="GitHub", issuer=self.url, **client), **changes
        )

    def _signed_in(self):
        return dict(self.user), list(self.emails)

    def answer(self, path, fields, authorization):
        if path in self.forbidden:
            return 403, {"message": self.forbidden[path]}
        if path == "/login/oauth/authorize":
            return self._authorize(fields)
        if path == "/login/oauth/access_token":
            if (fields.get("client_id"), fields.get("client_secret")) != (CLIENT, SECRET):
                return 200, {"error": "incorrect_client_credentials"}
            _, user = self._redeem(fields)
            if not user:
                return 200, {"error": "bad_verification_code"}
            return 200, {"access_token": self._access_token(user)}
        if path in {"/api/v3/user", "/api/v3/user/emails"}:
            return self._account(path, authorization)
        return 404, {}

    def _account(self, path, authorization):
        if authorization not in self._tokens:
            return 401, {}
        user, emails = self._tokens[authorization]
        return 200, emails if path.endswith("emails") else user


def _without_none(fields):
    return {name: value for name, value in fields.items() if value is not None}
