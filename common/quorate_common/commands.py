"""Runs a user's own command that prints a secret, such as an access token."""

import subprocess

from quorate_common.system import split_command

TIMEOUT_S = 60
MAX_OUTPUT_BYTES = 16 << 10


def command_output(command: str) -> str:
    """Run a command without a shell, and return the one word that it prints. Raises OSError.

    No error quotes the command's arguments or its output, since either may hold a secret.
    """
    words = split_command(command)
    if not words:
        raise OSError("it is empty")
    try:
        process = subprocess.run(  # noqa: S603 - the user's own command
            words, stdin=subprocess.DEVNULL, capture_output=True, timeout=TIMEOUT_S, check=False
        )
    except subprocess.TimeoutExpired:
        raise OSError(f"{words[0]} did not end within {TIMEOUT_S} seconds") from None
    if process.returncode:
        raise OSError(f"{words[0]} ended with status {process.returncode}; run it to see why")
    output = process.stdout.strip()
    is_one_word = len(output.split()) == 1
    if not is_one_word or len(output) > MAX_OUTPUT_BYTES or not output.isascii():
        raise OSError(f"{words[0]} must print the token and nothing else")
    return output.decode()
