"""The resident compilers report like their own processes, and keep nothing from one compilation to the next."""

from pathlib import Path

import pytest

from kpatch import compile, paths, resident

pytestmark = pytest.mark.skipif(not paths.ARTIFACTS.is_file(), reason="run gradle verifyArtifacts first")


@pytest.mark.variant
def test_a_member_that_was_removed_is_missed(tmp_path: Path) -> None:
    tool = compile.tools()
    base, user = tmp_path / "Base.java", tmp_path / "User.scala"
    user.write_text("object User { val n: Int = Base.count() }")
    path = ":".join(map(str, (tmp_path, *tool.scalac)))
    with resident.compilers(tool.java, tool.scalac) as run:
        for member, code in (("count", 0), ("other", 1)):
            base.write_text(f"public class Base {{ public static int {member}() {{ return 1; }} }}")
            assert run("javac", [str(base)])[0] == 0
            found, text = run("scalac", ["-cp", path, "-d", str(tmp_path), str(user)])
            assert (found, "count is not a member" in text) == (code, bool(code))
        base.write_text("class {")
        found, text = run("javac", [str(base)])
        assert found == 1 and "Base.java:1" in text


def test_a_jvm_that_cannot_start_fails_the_compilation() -> None:
    with resident.compilers(compile.tools().java, []) as run:
        code, text = run("javac", ["--version"])
    assert code == 1 and "scala.tools.nsc" in text and "ended with exit code 1" in text
