"""A stand-in for an S3 bucket on loopback, with provider behaviours that no local server has."""

from email.utils import formatdate
from hashlib import md5
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread
from urllib.parse import parse_qs, unquote, urlsplit

_MODIFIED = "<LastModified>2025-05-05T05:05:05Z</LastModified>"


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def do_GET(self):
        url = urlsplit(self.path)
        bucket = self.server.bucket
        key = _key(url.path)
        query = parse_qs(url.query, keep_blank_values=True)
        content = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if bucket.unknown.intersection(query):
            self._reply(501, b"<Error><Code>NotImplemented</Code></Error>")
        elif not key:
            self._reply(200, bucket.describe(query).encode())
        elif self.command == "DELETE":
            if key in bucket.files and bucket.keeps_versions:
                bucket.hidden[key] = bucket.files[key]
            bucket.files.pop(key, None)
            self._reply(204)
        elif source := self.headers["X-Amz-Copy-Source"]:
            bucket.files[key] = bucket.files[_key(source)]
            self._reply(200, f"<CopyObjectResult>{_MODIFIED}</CopyObjectResult>".encode())
        elif self.command == "PUT":
            bucket.files[key] = content
            self._reply(200, file=content)
        elif key in bucket.files:
            self._reply(200, bucket.files[key], bucket.files[key])
        else:
            self._reply(404)

    do_HEAD = do_PUT = do_DELETE = do_GET  # noqa: N815

    def _reply(self, status, body=b"", file=None):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        if file is not None:
            self.send_header("ETag", f'"{md5(file, usedforsecurity=False).hexdigest()}"')
            self.send_header("Last-Modified", formatdate(usegmt=True))
            self.send_header("X-Amz-Version-Id", "1")
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else body)


class Bucket:
    """A bucket for `with`. It answers 501 to the query parameters in `unknown`.

    With `keeps_versions`, a deleted file moves from `files` to `hidden`.
    """

    def __init__(self, *, keeps_versions=False, unknown=()):
        self.keeps_versions = keeps_versions
        self.unknown = set(unknown)
        self.files = {}
        self.hidden = {}
        self._server = ThreadingHTTPServer(("127.0.0.1", 0), _Handler)
        self._server.bucket = self
        self.url = f"s3+http://AKCLUB:hunter2@127.0.0.1:{self._server.server_port}/club"

    def __enter__(self):
        Thread(target=self._server.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self._server.shutdown()
        self._server.server_close()

    def describe(self, query):
        """Return the XML of a query on the bucket: its versioning, old versions, or files."""
        if "versioning" in query:
            status = "<Status>Enabled</Status>" if self.keeps_versions else ""
            return f"<VersioningConfiguration>{status}</VersioningConfiguration>"
        tag, files = ("Version", self.hidden) if "versions" in query else ("Contents", self.files)
        rows = (
            f"<{tag}><Key>{key}</Key><Size>{len(content)}</Size>{_MODIFIED}"
            f"<VersionId>1</VersionId><IsLatest>false</IsLatest></{tag}>"
            for key, content in sorted(files.items())
        )
        return f"<Result><IsTruncated>false</IsTruncated>{''.join(rows)}</Result>"


def _key(path):
    return unquote(path).lstrip("/").partition("/")[2]
