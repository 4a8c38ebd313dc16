"""The `quorate` command line.

`command_table.py` lists the commands, `app.py` builds their parser, and `program.py` turns errors
into exit statuses. `commands/` has one module for each command or group, `options/` the shared
options and prompts, and `output/` the text and JSON output.

Only this package imports typer and rich. It never imports the node, replication or web packages.
"""
