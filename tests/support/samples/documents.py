"""PDF files for tests."""

from hashlib import shake_256


def pdf(text="Budget", size=0):
    """Return a file that begins like a PDF. It is filled up to `size` with incompressible bytes."""
    content = f"%PDF-1.7\n% {text}\n".encode()
    return content + shake_256(content).digest(max(0, size - len(content)))
