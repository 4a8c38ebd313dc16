"""A phone before a letter: what is drawn becomes a picture, which another's reader reads."""

import re

import zxingcpp

_DOTS = 4  # of the picture, for each square of the code


def seen_in(svg: str) -> str:
    """Return the text of the one QR code that is drawn."""
    size = int(re.findall(r'viewBox="0 0 (\d+) ', svg)[0]) * _DOTS
    rows = [bytearray(b"\xff" * size) for _ in range(size)]
    x = 0.0
    y = 0.0
    [path] = re.findall(r' d="([^"]+)"', svg)
    for step, told in re.findall(r"([Mmh])([-. 0-9]*)", path):
        by = [float(number) for number in told.split()]
        if step == "M":
            x, y = by
        elif step == "m":
            x = x + by[0]
            y = y + by[1]
        else:
            for row in rows[int(y) * _DOTS : int(y) * _DOTS + _DOTS]:
                row[int(x) * _DOTS : int(x + by[0]) * _DOTS] = bytes(int(by[0]) * _DOTS)
            x += by[0]
    picture = memoryview(b"".join(rows)).cast("B", shape=[size, size])
    [code] = zxingcpp.read_barcodes(picture)
    return str(code.text)
