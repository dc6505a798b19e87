"""Keeps the Python names of earlier releases working. Each use of an old name issues a DeprecationWarning.

`renames.py` lists the names, `adapters.py` converts calls whose arguments have changed, `restored.py` lists the names
that `first_release/` implements, and `import_hook.py` applies them all. The packages `harness`, `spark_analysis` and
`system_tests` call `install` when they are imported.
"""

from rackspan_compat.import_hook import install

__all__ = ["install"]
