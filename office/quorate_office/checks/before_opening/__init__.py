"""The check before opening: the voting site answers, mail works, and a backup has left the machine.

It only informs: no workflow depends on its result, so an officer can open a vote regardless.
`checks` has a test for each topic, `findings` their results, and `runs` runs them side by side.
"""
