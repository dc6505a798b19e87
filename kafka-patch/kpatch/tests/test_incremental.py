"""An incremental build gives the classes, or the error, that compiling every source gives. Uses javac and scalac."""

# mypy: allow-untyped-defs, allow-untyped-calls

import pytest

from kpatch import affected, incremental, paths, upstream
from kpatch.errors import KpatchError
from kpatch.program import Program, artifact_of, file_name, parsed
from kpatch.upstream import Module, Upstream

pytestmark = [
    pytest.mark.variant,
    pytest.mark.timeout(900),
    pytest.mark.skipif(not paths.ARTIFACTS.is_file(), reason="artifacts are not resolved: gradle verifyArtifacts"),
]

UP = Upstream(
    "Base",
    "1",
    "2",
    7,
    (
        Module("low", 11, frozenset(), ()),
        Module("high", 17, frozenset(), ()),
        Module("core", 17, frozenset(), ("-opt:local", "-opt:inline:p.**,q.**,s.**")),
    ),
)
TEXTS = {
    "low/p/Limits.java": "public class Limits { public static final int MAX = 5; "
    'public static final String ID = "a"; }',
    "low/p/Derived.java": "public interface Derived { long TWICE = Limits.MAX * 2L; }",
    "low/p/Tag.java": "@java.lang.annotation.Retention(java.lang.annotation.RetentionPolicy.CLASS) "
    "public @interface Tag { String value(); }",
    "low/p/Api.java": "public class Api { public Api(long n) {} public Object get() { return 1; } "
    "public void put(Object o) {} public void close() {} public static class Inner {} "
    "Runnable r = new Runnable() { public void run() {} }; }",
    "low/p/Task.java": "public interface Task { Object call(); }",
    "low/p/Base.java": "public abstract class Base { public abstract void start(); }",
    "low/p/Color.java": "public enum Color { RED, GREEN }",
    "low/p/Small.java": "public class Small { public static int one() { return 1; } "
    "public static int via() { return Smaller.two(); } }",
    "low/p/Smaller.java": "public class Smaller { public static int two() { return 2; } }",
    "low/p/Spare.java": "public class Spare {} class Hidden {}",
    "high/q/Switch.java": "class Switch { int f(int n) { switch (n) { case p.Limits.MAX: return 1; } return 0; } }",
    "high/q/Tagged.java": "import static p.Limits.*; @p.Tag(ID) class Tagged {}",
    "high/q/Heir.java": "public class Heir implements p.Derived {}",
    "high/q/Far.java": "class Far extends Heir { long f() { return TWICE + 1; } }",
    "high/q/Maker.java": "public class Maker { public static p.Api api() { return new p.Api(1); } "
    "public static void run(p.Task t) {} }",
    "high/q/Caller.java": 'class Caller { Object f() { Maker.api().put("x"); Maker.api().close(); '
    "return Maker.api().get(); } }",
    "high/q/Lambda.java": 'class Lambda { void f() { Maker.run(() -> "x"); } }',
    "high/q/Middle.java": "public abstract class Middle extends p.Base {}",
    "high/q/Leaf.java": "class Leaf extends Middle { public void start() {} }",
    "high/q/Paint.java": "class Paint { int f(p.Color c) { return switch (c) { case RED -> 1; case GREEN -> 2; }; } }",
    "high/q/Wild.java": "import java.util.*; class Wild { Object f() { return new Random(); } }",
    "core/s/Inliner.scala": "class Inliner { def f: Int = p.Small.one() }",
    "core/s/Indirect.scala": "class Indirect { def f: Int = p.Small.via() }",
    "core/s/Copier.scala": "class Copier { def f: Int = p.Limits.MAX }",
    "core/elsewhere/Settings.scala": "object Settings { final val Size = 3\n def apply(): Int = 4\n"
    "def minus(a: Int, b: Int): Int = { if (a > 9) println(a); a - b }\n"
    "def twice(f: () => Int): Int = { if (f() > 0) println(7); f() } }",
    "core/s/Sized.scala": "class Sized { def f: Int = Settings.Size }",
    "core/s/Applied.scala": "class Applied { def f: Int = Settings() }",
    "core/s/Named.scala": "class Named { def f(n: Int): Int = Settings.minus(a = n, b = 2) }",
    "core/s/Higher.scala": "class Higher { def f: Int = Settings.twice(() => 8) }",
    "core/s/Mixin.scala": "trait Mixin { def first: Int = 1 }",
    "core/s/Mixed.scala": "class Mixed extends Mixin",
}


def source(path, text):
    package = {"low": "p", "high": "q", "core": "s"}[artifact_of(path)]
    return f"package {package};\n{text}\n".encode()


SOURCES = {path: source(path, text) for path, text in TEXTS.items()}


@pytest.fixture(scope="module")
def shop():
    with incremental.workshop(UP, [a for a in upstream.artifacts("runtime") if a.name == "scala-library"]) as found:
        yield found


def complete(shop, sources):
    program = Program(sources, {})
    for module in UP.modules:
        program.update(shop.compile(program, {path for path in sources if artifact_of(path) == module.artifact}))
    return program.entries


@pytest.fixture(scope="module")
def base(shop):
    return complete(shop, SOURCES)


def edited(name, old, new):
    [path] = [path for path in SOURCES if file_name(path).startswith(f"{name}.")]
    assert old.encode() in SOURCES[path]
    return SOURCES | {path: SOURCES[path].replace(old.encode(), new.encode())}


def updated(shop, base, sources):
    program = Program(sources, base, SOURCES)
    changed = {path for path in sources.keys() | SOURCES.keys() if sources.get(path) != SOURCES.get(path)}
    said: list[str] = []
    incremental.update(program, changed, shop, said.append)
    return program.entries, "\n".join(said)


def changed_classes(old, new):
    return {
        file_name(path).removesuffix(".class") for path in old.keys() | new.keys() if old.get(path) != new.get(path)
    }


@pytest.mark.parametrize(
    ("name", "old", "new", "followers"),
    [
        ("Limits", "MAX = 5", "MAX = 6", {"Derived", "Switch", "Far", "Copier"}),
        ("Limits", '"a"', '"b"', {"Tagged"}),
        ("Tag", "CLASS", "RUNTIME", {"Tagged"}),
        ("Api", "Object get()", "Integer get()", {"Caller"}),
        ("Api", "public void put", "public void put(String s) {} public void put", {"Caller"}),
        ("Api", "public Api(", "public Api(int n) {} public Api(", {"Maker"}),
        ("Api", "Runnable r = new Runnable() { public void run() {} };", "", {"Api$1"}),
        ("Api", "public static class Inner {}", "", {"Api$Inner"}),
        ("Spare", "class Hidden {}", "", {"Hidden"}),
        ("Task", "Object call", "String call", {"Lambda"}),
        ("Small", "return 1", "return 11", {"Inliner"}),
        ("Smaller", "return 2", "return 22", {"Indirect"}),
        ("Settings", "Size = 3", "Size = 33", {"Sized"}),
        ("Settings", "Int = 4", "Int = 44", {"Applied"}),
        ("Settings", "(a: Int, b: Int)", "(b: Int, a: Int)", {"Named"}),
        ("Settings", "println(7)", "println(77)", {"Higher"}),
        ("Mixin", "def first", "def second: Int = 2\n def first", {"Mixed"}),
    ],
)
def test_untouched_classes_follow_a_change(shop, base, name, old, new, followers):
    sources = edited(name, old, new)
    expected = complete(shop, sources)
    assert followers <= changed_classes(base, expected)
    assert changed_classes(updated(shop, base, sources)[0], expected) == set()


def test_a_new_class_hides_an_imported_one(shop, base):
    sources = SOURCES | {"high/q/Random.java": source("high/", "class Random {}")}
    assert "q/Random" in parsed(updated(shop, base, sources)[0]["high/q/Wild.class"]).strings


@pytest.mark.parametrize(
    ("name", "old", "new", "broken"),
    [
        ("Api", "public void close() {}", "", "Caller"),
        ("Api", "void close()", "void close() throws Exception", "Caller"),
        ("Base", "void start();", "void start(); public abstract void stop();", "Leaf"),
        ("Base", "public abstract class", "abstract class", "Middle"),
        ("Task", "call();", "call(); void more();", "Lambda"),
        ("Color", "GREEN", "GREEN, BLUE", "Paint"),
        ("Limits", "public static final String ID", "static final String ID", "Tagged"),
        ("Settings", "final val Size", "private[this] final val Size", "Sized"),
    ],
)
def test_an_untouched_source_that_no_longer_compiles_is_named(shop, base, name, old, new, broken):
    with pytest.raises(KpatchError, match=rf"(?s)does not compile.*/{broken}\.(java|scala):"):
        updated(shop, base, edited(name, old, new))


def test_a_deleted_source_takes_its_classes_along_and_must_be_unused(shop, base):
    def without(name):
        return {path: text for path, text in SOURCES.items() if path != f"low/p/{name}.java"}

    assert changed_classes(base, updated(shop, base, without("Spare"))[0]) == {"Spare", "Hidden"}
    with pytest.raises(KpatchError, match=r"Heir\.java"):
        updated(shop, base, without("Derived"))


def test_a_class_cannot_be_defined_twice(shop, base):
    with pytest.raises(KpatchError, match="low/p/Hidden is defined twice"):
        updated(shop, base, SOURCES | {"low/p/Hidden.java": source("low/", "class Hidden {}")})


@pytest.mark.parametrize(
    ("name", "old", "new"),
    [("Api", "close() {}", "close() { hashCode(); }"), ("Mixed", "Mixin", "Mixin { private def more = 1 }")],
)
def test_a_change_that_no_other_class_can_see_compiles_one_source(shop, base, name, old, new):
    said = updated(shop, base, edited(name, old, new))[1]
    assert said.count("compiling") == 1 and ": 1 source(s)" in said


def test_our_own_patches_get_the_classes_that_they_make_stale(shop, base):
    sources = edited("Limits", "MAX = 5;", "MAX = 6; static int f;")
    expected = complete(shop, sources)
    found = incremental.stale_classes(
        Program(sources, base), {"low/p/Limits.class": expected["low/p/Limits.class"]}, shop
    )
    assert changed_classes({}, found) == {"Derived", "Switch", "Far", "Copier"}
    assert found.items() <= expected.items()


def test_a_new_version_of_a_library_affects_the_users_of_its_changes(shop, base):
    new = complete(shop, edited("Api", "Object get()", "Integer get()"))
    library = [{path: data for path, data in side.items() if path.startswith("low/")} for side in (base, new)]
    rest = [{path: data for path, data in side.items() if not path.startswith("low/")} for side in (SOURCES, base)]
    assert affected.by_library(Program(*rest), *library) == {"high/q/Caller.java"}
