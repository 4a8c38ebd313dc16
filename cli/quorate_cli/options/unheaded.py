"""The option `--unheaded`, which `quorate count` and `quorate paper enter` share."""

from typing import Annotated, Literal

import typer

UnheadedOption = Annotated[
    Literal["answers", "ignore"] | None,
    typer.Option(
        "--unheaded",
        metavar="HOW",
        help="For filled columns without a heading: answers if they continue the answer to their "
        "left, or ignore. Default: a sheet is refused if that is in doubt and changes the count.",
    ),
]
