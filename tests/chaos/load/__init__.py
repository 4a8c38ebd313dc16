"""The workloads beside the plain ballots: officers, desks, meetings, paper and erasures."""
