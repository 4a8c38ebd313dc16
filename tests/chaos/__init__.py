"""Real nodes under real faults, and a checker: see docs/internals/chaos-testing.md."""
