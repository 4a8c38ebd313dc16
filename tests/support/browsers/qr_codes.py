"""Reads a QR code as a phone would: it renders the SVG, and decodes it with another library."""

import re

import zxingcpp

_DOTS = 4  # pixels along the side of one module of the code


def seen_in(svg: str) -> str:
    """Return the text of the only QR code in an SVG."""
    size = int(re.findall(r'viewBox="0 0 (\d+) ', svg)[0]) * _DOTS
    rows = [bytearray(b"\xff" * size) for _ in range(size)]
    x = 0.0
    y = 0.0
    [path] = re.findall(r' d="([^"]+)"', svg)
    for command, arguments in re.findall(r"([Mmh])([-. 0-9]*)", path):
        numbers = [float(number) for number in arguments.split()]
        if command == "M":
            x, y = numbers
        elif command == "m":
            x += numbers[0]
            y += numbers[1]
        else:  # "h" draws a horizontal run of dark modules
            length = numbers[0]
            top = int(y) * _DOTS
            left = int(x) * _DOTS
            right = int(x + length) * _DOTS
            for row in rows[top : top + _DOTS]:
                row[left:right] = bytes(int(length) * _DOTS)
            x += length
    picture = memoryview(b"".join(rows)).cast("B", shape=[size, size])
    [code] = zxingcpp.read_barcodes(picture)
    return str(code.text)
