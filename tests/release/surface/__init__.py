"""The public surface: everything that users' programs and scripts may rely on.

`released.json` describes each released item in one line. `test_surface.py` fails when an item is
gone, or no longer takes the calls that it took. At a release, add today's items:

    PYTHONPATH=tests .venv/bin/python -m release.surface

Never edit or rename anything in that file: it says what users have, not what the code has.
"""
