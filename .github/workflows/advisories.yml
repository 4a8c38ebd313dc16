# Advisories are published while the locks stay the same, so this runs by the calendar.
name: advisories

on:
  schedule:
    - cron: "17 5 * * 1"  # every Monday
  workflow_dispatch:

permissions:
  contents: read

jobs:
  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: make advisories
