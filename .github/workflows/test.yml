# `make test` on the oldest and the newest supported Python. The gate is .ci/run.
name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        python: ["3.11", "3.14"]
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0  # tests of earlier versions take them from the history
          persist-credentials: false
      - uses: actions/setup-python@v6
        id: python
        with:
          python-version: ${{ matrix.python }}
      - name: Put the pinned TypeScript before the runner's own
        run: |
          npm install --prefix "$RUNNER_TEMP" typescript@5.9.3
          echo "$RUNNER_TEMP/node_modules/.bin" >>"$GITHUB_PATH"
      - run: make test
        env:
          PYTHON: ${{ steps.python.outputs.python-path }}
