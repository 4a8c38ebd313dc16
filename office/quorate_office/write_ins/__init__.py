"""The officer's review of write-ins."""
