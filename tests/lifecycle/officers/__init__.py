"""The officer's two interfaces: the command line and the desk.

They have the same methods, one for each action of a step. A method raises RefusedError if the
product refuses. It leaves the model alone, which the step changes.
"""
