"""Record `quorate demo --live` in a pseudo-terminal, as the README's animated SVG.

Run it with `make animation`. The SVG has each version of a row once, shown for as long as it was
on the screen. A viewer without animation shows the failover.
"""

import os
import pty
import re
import select
import subprocess
import sys
import termios
import time
from collections import defaultdict
from collections.abc import Iterator
from html import escape
from pathlib import Path

from rich.console import Console
from rich.terminal_theme import TerminalTheme
from rich.text import Text

TARGET = Path(__file__).parents[1] / "docs/images/live-demo.svg"
COLUMNS, ROWS = 80, 24
CELL_PX, ROW_PX, MARGIN_PX = 8.4, 18, 14
SCRIPT = (  # what to wait for, the seconds to look at it, and the keys to press then
    ("ballots are accepted", 4, "k"),
    ("majority: 2 of 3 nodes ready", 4, "pp"),
    ("20 waiting", 2, "r"),
    ("majority: 3 of 3 nodes ready", 4, "q"),
)
STILL = 1  # the step whose end is shown without animation
STEP_TIMEOUT_S, REPORT_S = 40, 5
HOME, LEAVE = "\x1b[H", "\x1b[?1049l"
THEME = TerminalTheme(
    (13, 17, 23),
    (230, 237, 243),
    [
        (72, 79, 88),
        (255, 123, 114),
        (63, 185, 80),
        (227, 179, 65),
        (88, 166, 255),
        (188, 140, 255),
        (86, 212, 221),
        (230, 237, 243),
    ],
)
Frame = tuple[float, str]


class Recording:
    """The screens that a terminal has shown, with their times."""

    def __init__(self, terminal: int) -> None:
        self._terminal = terminal
        self.output = b""
        self.frames: list[Frame] = []

    def read(self) -> bool:
        """Read for a moment. Return False once the terminal is closed."""
        while select.select([self._terminal], [], [], 0.03)[0]:
            try:
                self.output += os.read(self._terminal, 1 << 16)
            except OSError:
                return False
        _, home, screen = self.output.decode(errors="replace").rpartition(HOME)
        is_whole = home and LEAVE not in screen and screen.count("\n") == ROWS - 1
        if is_whole and (not self.frames or screen != self.frames[-1][1]):
            self.frames.append((time.monotonic(), screen))
        return True

    def step(self, text: str, look_s: float, keys: str) -> None:
        """Play one step of the script."""
        end = time.monotonic() + STEP_TIMEOUT_S
        while not self.frames or text not in "".join(self.frames[-1][1].splitlines()[:11]):
            if not self.read() or time.monotonic() > end:
                sys.exit(f"the demo never showed {text!r}")
        end = time.monotonic() + look_s
        while time.monotonic() < end:
            self.read()
        os.write(self._terminal, keys.encode())


def record() -> tuple[list[Frame], int]:
    """Return the frames, of which the last is the report, and the index of the still one."""
    ours, theirs = pty.openpty()
    termios.tcsetwinsize(theirs, (ROWS, COLUMNS))
    command = [Path(sys.executable).with_name("quorate"), "demo", "--live", "--seed", "1"]
    environment = {"PATH": os.defpath, "TERM": "xterm", "LANG": "C.UTF-8"}
    recording, ends = Recording(ours), []
    with subprocess.Popen(  # noqa: S603 - our own command
        command, stdin=theirs, stdout=theirs, stderr=theirs, env=environment
    ) as demo:
        os.close(theirs)
        try:
            for step in SCRIPT:
                recording.step(*step)
                ends.append(len(recording.frames) - 1)
            left = time.monotonic()
            while recording.read():
                pass
        except BaseException:
            demo.terminate()
            raise
    report = recording.output.decode().rpartition(LEAVE)[2]
    if demo.returncode:
        sys.exit(f"the demo failed:\n{report}")
    return [*recording.frames, (left + 0.5, report)], ends[STILL]


def spans(line: str) -> Iterator[str]:
    """Yield a row's words as SVG, placed by column so that any monospaced font lines up."""
    console, column = Console(), 0
    for text, style, _ in Text.from_ansi(line).render(console):
        look = ""
        if style and style.color:
            look += f' fill="{style.color.get_truecolor(THEME).hex}"'
        look += ' font-weight="bold"' if style and style.bold else ""
        look += ' opacity=".6"' if style and style.dim else ""
        for words in re.finditer(r"\S+(?: \S+)*", text):
            x, width = (column + words.start()) * CELL_PX, len(words[0]) * CELL_PX
            yield f'<text x="{x:.0f}" textLength="{width:.0f}"{look}>{escape(words[0])}</text>'
        column += len(text)


def to_svg(frames: list[Frame], still: int) -> str:
    """Return the animation."""
    began = frames[0][0]
    total_s = frames[-1][0] - began + REPORT_S
    shown_in: dict[tuple[int, str], set[int]] = defaultdict(set)
    for index, (_, screen) in enumerate(frames):
        for row, line in enumerate(re.sub(r"\x1b\[\?\d+[hl]", "", screen).splitlines()):
            if drawn := "".join(spans(line)):
                shown_in[row, drawn].add(index)
    width, height = COLUMNS * CELL_PX + 2 * MARGIN_PX, ROWS * ROW_PX + 2 * MARGIN_PX
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width:.0f}" height="{height}"',
        f' viewBox="0 0 {width:.0f} {height}" font-size="14" fill="{THEME.foreground_color.hex}"',
        ' font-family="Menlo,Consolas,DejaVu Sans Mono,monospace">',
        f'<rect width="100%" height="100%" rx="8" fill="{THEME.background_color.hex}"/>',
    ]
    for (row, drawn), shown in shown_in.items():
        turns = [i for i in range(len(frames)) if not i or (i in shown) != (i - 1 in shown)]
        times = ";".join(f"{(frames[i][0] - began) / total_s:.4f}" for i in turns)
        values = ";".join("inline" if i in shown else "none" for i in turns)
        parts.append(
            f'<g transform="translate({MARGIN_PX} {MARGIN_PX + row * ROW_PX + 13})"'
            f' display="{"inline" if still in shown else "none"}">{drawn}'
            f'<animate attributeName="display" values="{values}" keyTimes="{times}"'
            f' dur="{total_s:.1f}s" calcMode="discrete" repeatCount="indefinite"/></g>'
        )
    return "\n".join([*parts, "</svg>\n"])


if __name__ == "__main__":
    TARGET.write_text(to_svg(*record()), encoding="utf-8")
