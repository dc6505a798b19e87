"""Functions of the first release that the current code no longer has, or has with other arguments.

Nothing here is loaded until a program uses one of the old names, which `renames.py` lists.
"""
