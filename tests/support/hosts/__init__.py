"""Stand-ins for rented servers, made of Linux namespaces."""
