"""A build deletes no file that it did not write."""

from pathlib import Path

import pytest

from kpatch import own_files
from kpatch.errors import KpatchError
from kpatch.git import git


def filled(folder: Path, texts: dict[str, str]) -> Path:
    for name, text in texts.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return folder


def contents(folder: Path) -> dict[str, str]:
    return {str(file.relative_to(folder)): file.read_text() for file in folder.rglob("*") if file.is_file()}


def test_a_rebuild_keeps_what_was_added_to_a_distribution_or_edited(tmp_path: Path) -> None:
    def build(text: str) -> None:
        files = {"libs/a.jar": text, "config/server.properties": text}
        own_files.replace_distribution(filled(tmp_path / "new", files), tmp_path / "dist")
        assert contents(tmp_path / "dist") == files

    build("1")
    filled(tmp_path / "dist", {"logs/server.log": ""})
    build("2")
    assert not list(tmp_path.glob("kept-*"))
    mine = {"config/server.properties": "edited", "logs/orders-0/00.log": "records", "libs/plugin.jar": ""}
    filled(tmp_path / "dist", mine)
    build("3")
    assert [contents(folder) for folder in tmp_path.glob("kept-*")] == [mine]


def test_a_distribution_without_a_list_of_its_files_is_kept(tmp_path: Path) -> None:
    files = {"libs/a.jar": "", "rackspan.json": '{"jars": {}}'}
    own_files.replace_distribution(filled(tmp_path / "new", files), filled(tmp_path / "dist", files))
    assert [contents(folder) for folder in tmp_path.glob("kept-*")] == [files]


def test_a_folder_of_the_user_is_not_taken_for_output(tmp_path: Path) -> None:
    folder = filled(tmp_path / "src", {"Mine.java": "", "Mine.class": ""})
    for remove in (own_files.remove_classes, own_files.remove_sources):
        with pytest.raises(KpatchError, match="would be deleted"):
            remove(folder)
    (folder / "Mine.java").unlink()
    own_files.remove_classes(folder)
    assert not folder.exists()


@pytest.mark.parametrize("packed", [False, True])
def test_scratch_sources_are_known_by_their_tag_also_after_git_has_packed_it(tmp_path: Path, packed: bool) -> None:
    def repository(tag: str) -> Path:
        folder = filled(tmp_path / tag, {"Partition.scala": ""})
        for command in (["init"], ["add", "-A"], ["commit", "-m", "sources"], ["tag", tag]):
            git(folder, *command)
        if packed:
            git(folder, "gc")
        return folder

    own_files.remove_sources(repository("base"))
    assert not (tmp_path / "base").exists()
    with pytest.raises(KpatchError, match="would be deleted"):
        own_files.remove_sources(repository("baseline"))
