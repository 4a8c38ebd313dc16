"""The officer's two interfaces. They have the same methods, which raise RefusedError."""
