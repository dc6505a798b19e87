"""A pytest plugin that runs every n-th of the selected test files. Files stay whole, as their tests share fixtures."""

import pytest


def pytest_addoption(parser: pytest.Parser) -> None:
    """Adds the options, which are named like ducktape's."""
    parser.addoption("--subset", type=int, default=0, help="the subset of test files to run, starting at 0")
    parser.addoption("--subsets", type=int, default=1, help="the number of subsets")


@pytest.hookimpl(trylast=True)  # after the selection by marks
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Deselects the files of the other subsets. With fewer files than subsets, some subsets repeat a file."""
    files = sorted({item.path for item in items})
    files = files[config.getoption("subset") % max(len(files), 1) :: config.getoption("subsets")]
    config.hook.pytest_deselected(items=[item for item in items if item.path not in files])
    items[:] = [item for item in items if item.path in files]
