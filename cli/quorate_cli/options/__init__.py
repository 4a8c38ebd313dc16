"""Options, arguments and prompts that several commands share."""
