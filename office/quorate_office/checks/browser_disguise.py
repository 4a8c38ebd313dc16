"""Makes the page check's requests look like a browser's, and decodes what a browser would accept.

A dishonest server could otherwise send the genuine page to the check, and another one to voters.
The headers are those of Chrome on Linux.
"""

import zlib
from pathlib import PurePosixPath
from urllib.parse import urlsplit

_CHROME_VERSION = 156
_CLIENT_HINTS = {
    "sec-ch-ua": f'"Not:A-Brand";v="8", "Chromium";v="{_CHROME_VERSION}"',
    "sec-ch-ua-mobile": "?0",
    "sec-ch-ua-platform": '"Linux"',
}
_USER_AGENT = (
    "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) "
    f"Chrome/{_CHROME_VERSION}.0.0.0 Safari/537.36"
)
_PREFERENCES = {"Accept-Encoding": "gzip, deflate, br, zstd", "Accept-Language": "en-US,en;q=0.9"}
_NAVIGATION = {
    "Upgrade-Insecure-Requests": "1",
    "Accept": "text/html,application/xhtml+xml,application/xml;q=0.9,image/jxl,image/avif,"
    "image/webp,image/apng,*/*;q=0.8,application/signed-exchange;v=b3;q=0.7",
    "Sec-Fetch-Site": "none",
    "Sec-Fetch-Mode": "navigate",
    "Sec-Fetch-User": "?1",
    "Sec-Fetch-Dest": "document",
}
_IMAGES = "image/jxl,image/avif,image/webp,image/apng,image/svg+xml,image/*,*/*;q=0.8"
_WORKERS = ("worker.js", "worker.bundle.js")
_RESOURCES = {
    "start.js": ("*/*", "no-cors", "script"),
    **dict.fromkeys(_WORKERS, ("*/*", "same-origin", "worker")),
    ".js": ("*/*", "cors", "script"),
    ".css": ("text/css,*/*;q=0.1", "no-cors", "style"),
    ".svg": (_IMAGES, "no-cors", "image"),
}
"""Accept, Sec-Fetch-Mode and Sec-Fetch-Dest, by a file's name or else its suffix."""
_FETCHED = ("*/*", "cors", "empty")
"""The same three headers for any other file, which a script loads with `fetch`."""


def headers_for(url: str) -> dict[str, str]:
    """Return the headers with which a browser asks for a file of the voting page."""
    parts = urlsplit(url)
    default_port = ":443" if parts.scheme == "https" else ":80"
    origin = f"{parts.scheme}://{parts.netloc.lower().removesuffix(default_port)}"
    file = PurePosixPath(parts.path)
    hints = {} if file.name in _WORKERS else _CLIENT_HINTS
    common = {"Connection": "keep-alive", **hints, "User-Agent": _USER_AGENT}
    if parts.path.endswith(("/", ".html")):
        return common | _NAVIGATION | _PREFERENCES
    accept, mode, destination = _RESOURCES.get(file.name) or _RESOURCES.get(file.suffix, _FETCHED)
    is_module = mode == "cors" and destination == "script"
    if is_module:
        common["Origin"] = origin
    return {
        **common,
        "Accept": accept,
        "Sec-Fetch-Site": "same-origin",
        "Sec-Fetch-Mode": mode,
        "Sec-Fetch-Dest": destination,
        "Referer": f"{origin}/",
        **_PREFERENCES,
    }


def decode(body: bytes, encoding: str, limit: int) -> bytes:
    """Undo a Content-Encoding, and stop soon after `limit` bytes. Raises ValueError."""
    match encoding.strip().lower():
        case "" | "identity":
            return body
        case "gzip" | "deflate":
            return _inflate(body, limit)
        case "br":
            return _decode_brotli(body, limit)
        case "zstd":
            return _decode_zstandard(body, limit)
        case _:
            raise ValueError(f"unknown encoding {encoding[:40]!a}")


def _inflate(body: bytes, limit: int) -> bytes:
    decoder = zlib.decompressobj(32 + zlib.MAX_WBITS)  # with a gzip or a zlib header
    try:
        content = decoder.decompress(body, limit)
    except zlib.error as error:
        raise ValueError(str(error)) from error
    if decoder.unused_data:  # browsers differ in whether they read on
        raise ValueError("more data follow the compressed stream")
    return content


def _decode_brotli(body: bytes, limit: int) -> bytes:
    import brotli  # noqa: PLC0415 - few commands need it, and every command would load it

    try:
        return brotli.Decompressor().process(body, output_buffer_limit=limit)
    except brotli.error as error:
        raise ValueError(str(error)) from error


def _decode_zstandard(body: bytes, limit: int) -> bytes:
    import zstandard  # noqa: PLC0415 - as above

    try:
        reader = zstandard.ZstdDecompressor().stream_reader(body, read_across_frames=True)
        return reader.read(limit)
    except zstandard.ZstdError as error:
        raise ValueError(str(error)) from error
