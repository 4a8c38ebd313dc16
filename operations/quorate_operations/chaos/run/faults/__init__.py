"""The faults. Each function injects one, holds it for its planned time, and undoes it.

`catalog` names them, and says whom they hit and for how long.
"""
