"""Stand-ins for disks that crash, fill up or lose power."""
