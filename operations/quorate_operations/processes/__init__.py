"""Node and web server processes on this machine.

`spawn` starts and stops child processes. `process_table` finds those that are already running.
`run_file` lists them for scripts.
"""
