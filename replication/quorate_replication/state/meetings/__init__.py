"""General meetings: `attendance` of one meeting, and the `meeting` with its votes."""
