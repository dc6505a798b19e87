"""A patch gives the files that git itself committed, whatever git has made of the difference."""

import random

import pytest

from kpatch import custom
from kpatch.git import git
from kpatch.upstream import Module, Upstream

UP = Upstream("Base", "1", "2", 7, (Module("kafka-clients", 11, frozenset(), (), "clients"),))
NAMES = ["A.java", "B.java", "Z.java", "a.txt", "m ä.txt", "z.txt", "sub/n.txt"]


def text(draw, name):
    end = "\n" if name.endswith(".java") else draw.choice(["\n", "\r\n"])
    lines = "".join(f"line {draw.random()}{end}" for _ in range(draw.choice([0, 12, 30])))
    return lines if name.endswith(".java") or draw.random() < 0.7 else lines.removesuffix(end)


def commit(draw, repository):
    folder = repository / "kafka-clients"
    (folder / "sub").mkdir(parents=True, exist_ok=True)
    before = {name: (folder / name).read_bytes() for name in NAMES if (folder / name).exists()}
    for name in draw.sample(NAMES, 4):
        file, kind = folder / name, draw.choice(["new", "copy", "copy", "edit", "edit", "delete", "mode"])
        sources = [other for other in before if other[-4:] == name[-4:]]
        if kind == "copy" and sources:
            file.write_bytes(before[draw.choice(sources)] + draw.choice([b"", b"more\n"]))
        elif kind == "edit" and name in before:
            file.write_bytes(f"first {draw.random()}\n".encode() + before[name])
        elif kind == "delete" and name in before:
            file.unlink()
        elif kind == "mode" and name in before:
            file.chmod(0o755)
        else:
            file.write_bytes(text(draw, name).encode())
    git(repository, "add", "-A")
    git(repository, "commit", "--allow-empty", "-m", "Change")


def files(repository):
    return {name: file.read_bytes() for name in NAMES if (file := repository / "kafka-clients" / name).exists()}


@pytest.mark.parametrize("seed", range(40))
def test_the_sources_are_those_of_the_last_commit(seed, tmp_path):
    draw, repository, folder = random.Random(seed), tmp_path / "repository", tmp_path / "patches"
    git(tmp_path, "init", "-q", str(repository))
    for _ in range(5):
        commit(draw, repository)
    wanted, options = files(repository), ["-3", *draw.choice([["-C", "-C"], ["-C", "-C"], ["-M"], ["--no-renames"]])]
    folder.mkdir()
    if seed % 2:
        git(repository, "format-patch", *options, "--cover-letter", "-o", str(folder))
    else:
        git(repository, "format-patch", *options, f"--output={folder / 'all.patch'}")
    git(repository, "reset", "--hard", "HEAD~3")
    custom.apply(repository, custom.customized(UP, "acme", folder, ""), lambda line: None)
    assert files(repository) == wanted
