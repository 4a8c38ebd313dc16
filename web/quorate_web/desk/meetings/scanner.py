"""The desk's half of the camera scanner, for browsers that cannot read QR codes themselves.

It keeps none of the pictures.
"""

import asyncio
from io import BytesIO

import zxingcpp
from starlette.exceptions import HTTPException
from starlette.responses import JSONResponse, Response

from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.middleware.security import PERMISSIONS

MAX_FRAME_PIXELS = 1 << 21
_MAX_FRAME_SIDE_PX = 65_535  # the decoder's limit


def allow_camera(response: Response) -> Response:
    """Let a page use the camera."""
    response.headers["Permissions-Policy"] = PERMISSIONS.replace("camera=()", "camera=(self)")
    return response


@desk_page
async def read_frame(ctx: DeskContext) -> Response:
    """Return the text of the QR code in a picture.

    The picture is a JPEG. If the form has a `width`, it is grey pixels of one byte each instead.
    """
    frame = ctx.files.get("frame")
    if frame is None:
        raise HTTPException(400)
    try:
        text = await asyncio.to_thread(_read_qr_code, frame.content, ctx.form.value("width"))
    except (OSError, SyntaxError, ValueError):  # Pillow raises each of them
        raise HTTPException(400) from None
    return JSONResponse({"text": text})


def _read_qr_code(content: bytes, typed_width: str) -> str:
    if typed_width:
        pixels = content
        width = int(typed_width[:9])
    else:
        pixels, width = _decode_jpeg(content)
    if not 0 < width <= len(pixels) <= MAX_FRAME_PIXELS or len(pixels) % width:
        raise ValueError("no picture")
    height = len(pixels) // width
    if max(width, height) > _MAX_FRAME_SIDE_PX:
        raise ValueError("too long")
    formats = zxingcpp.BarcodeFormats(zxingcpp.BarcodeFormat.QRCode)  # a global would leak at exit
    codes = zxingcpp.read_barcodes(memoryview(pixels).cast("B", shape=[height, width]), formats)
    return str(codes[0].text) if codes else ""


def _decode_jpeg(jpeg: bytes) -> tuple[bytes, int]:
    """Return a picture's grey pixels, and its width."""
    from PIL.JpegImagePlugin import JpegImageFile  # noqa: PLC0415 - slow to import

    with JpegImageFile(BytesIO(jpeg)) as picture:
        if picture.width * picture.height > MAX_FRAME_PIXELS:
            raise ValueError("too large")
        if picture.info.get("progressive"):  # no browser sends one, and it can take very long
            raise ValueError("not a camera's frame")
        return picture.convert("L").tobytes(), picture.width
