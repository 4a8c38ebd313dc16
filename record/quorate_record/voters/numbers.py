"""Voters' numbers as people type them."""

_MAX_DIGITS = 20


def parse_voter_number(text: str) -> int:
    """Parse a voter's number, with or without dashes and spaces. Raises ValueError."""
    digits = "".join(text.replace("-", " ").split())
    is_number = digits.isascii() and digits.isdigit() and len(digits) <= _MAX_DIGITS
    if not is_number or int(digits) == 0:
        raise ValueError("must be the number on your letter, such as 958-863-224-031")
    return int(digits)
