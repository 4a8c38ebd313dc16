"""Background jobs. `runner` runs them all, and each other module wraps one function of `office`."""
