"""The subcommands of `quorate-node`."""
