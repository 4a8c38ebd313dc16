"""The tests' additions to `quorate chaos run`: further workloads, faults and checks."""
