"""The check before opening: the voting site answers, mail works, and a backup has left the machine.

It only informs. No workflow asks it, so an officer can go on regardless.
"""
