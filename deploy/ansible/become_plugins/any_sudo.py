"""Ansible's sudo, which also recognises the password prompt of sudo-rs.

That is the sudo of Ubuntu 25.10 and newer. It shows Ansible's prompt as `[sudo: PROMPT] Password:`,
and Ansible would wait for a line that begins with it.
"""

# ruff: noqa: INP001 - Ansible loads it by its path

from ansible.plugins.become import sudo

DOCUMENTATION = sudo.DOCUMENTATION
"""It declares the options, such as the password."""


class BecomeModule(sudo.BecomeModule):
    """Ansible loads the class of this name."""

    fail = (*sudo.BecomeModule.fail, "Authentication failed, try again.")
    missing = (*sudo.BecomeModule.missing, "interactive authentication is required")

    def check_password_prompt(self, b_output: bytes) -> bool:
        """Return whether either sudo asks for the password."""
        return super().check_password_prompt(b_output.replace(b"[sudo: ", b""))
