"""ASGI middleware: rate limits, CSRF checks, security headers and logging."""
