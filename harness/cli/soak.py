"""`rackspan soak`: cycles of load and seeded faults, each evaluated by the checker."""

import random
from pathlib import Path
from typing import Annotated, get_args

import typer

from harness.backends.registry import BACKENDS
from harness.cli import differential, report
from harness.cli.network_rights import acquire_network_rights
from harness.cli.options import given_options
from harness.cli.output import ConsoleProgress, err, out
from harness.cli.system_packages import JAVA, NETWORKS, install
from harness.cluster.disk_image import FileSystem
from harness.cluster.lifecycle import require_features
from harness.cluster.refusals import MIN_RACKS
from harness.common.errors import Exit, usage_error
from harness.common.own_files import require_own
from harness.common.paths import output_root
from harness.distribution.locate import find
from harness.spec.cluster_spec import parse
from harness.spec.links import bits
from harness.spec.profiles import Profile
from harness.spec.rackspan_level import at_level, formatted_level
lazy from harness.faults.file_system import require_mountable
lazy from harness.soak.checker_process import LOG_SIGNATURE
lazy from harness.soak.disks import abilities
lazy from harness.soak.parts import joined, keep
lazy from harness.soak.relay import require_relay
lazy from harness.soak.results import SIGNATURES, Soak
lazy from harness.soak.run import run_soak
lazy from harness.soak.saturation import Saturation
lazy from harness.soak.schedule import RELAY_ON, for_several_directories, kinds_of, left_out

HEAP = {"broker": "256m", "controller": "128m"}
RACKS, RELAY_RACKS = "q:0,a:1,b:1,c:1", "q:0,a:2,b:2"


def soak(
    context: typer.Context,
    cycles: Annotated[int, typer.Option(min=1, metavar="COUNT", help="Number of cycles.")] = 3,
    seed: Annotated[
        int | None,
        typer.Option(
            metavar="NUMBER", help="Random seed. The same seed replays the same faults.", show_default="random"
        ),
    ] = None,
    first: Annotated[
        int,
        typer.Option(min=1, metavar="NUMBER", help="Number of the first cycle, to replay one or to continue a soak."),
    ] = 1,
    racks: Annotated[
        str | None,
        typer.Option(
            metavar="RACK:COUNT,...",
            help="Number of brokers in each rack; a rack with 0 holds only controllers.",
            show_default=f"{RACKS}, or {RELAY_RACKS} with --relay",
        ),
    ] = None,
    controllers: Annotated[int, typer.Option(min=1, metavar="COUNT", help="Number of controllers.")] = 1,
    distribution: Annotated[
        str,
        typer.Option(
            metavar="rackspan|stock|NAME|FOLDER", help="Kafka distribution or custom build that the nodes run."
        ),
    ] = "rackspan",
    min_racks: Annotated[
        int | None,
        typer.Option(
            min=0,
            metavar="COUNT",
            help="Value of min.insync.racks for the topics; 0 leaves it unset.",
            show_default="2, or 0 without Rackspan's patches",
        ),
    ] = None,
    rate: Annotated[float, typer.Option(min=1, metavar="RECORDS", help="Records per second for each producer.")] = 100,
    faults: Annotated[
        str,
        typer.Option(
            metavar="KIND,...",
            help="Inject only these kinds of fault, such as kill,power_cut:rack.",
            show_default="all that the backend supports",
        ),
    ] = "",
    faults_per_cycle: Annotated[
        int,
        typer.Option(min=1, metavar="COUNT", help="Faults per cycle. About half of the cycles get one extra."),
    ] = 1,
    backend: Annotated[
        str,
        typer.Option(
            metavar="|".join(BACKENDS),
            help="Where the nodes run; docker and ssh add cuts, netns adds cuts, delays and loss.",
        ),
    ] = "local",
    level: Annotated[
        int | None,
        typer.Option(
            metavar="1|2|3|4",
            help="Feature level of rackspan.version.",
            show_default="the distribution's default",
        ),
    ] = None,
    join: Annotated[
        list[Path] | None,
        typer.Option(
            metavar="FOLDER",
            help="Merge the parts of a soak that ran on several clusters, without running cycles. "
            "Repeat for each part.",
            show_default="none",
        ),
    ] = None,
    to: Annotated[
        Path | None,
        typer.Option(
            "--out", metavar="FOLDER", help="Folder for soak.md, soak.json and check.html.", show_default="build/soak"
        ),
    ] = None,
    rtt: Annotated[
        str | None,
        typer.Option(
            metavar="TIME", help="Round-trip time between racks, such as 20ms. Needs netns.", show_default="no delay"
        ),
    ] = None,
    loss: Annotated[
        str | None,
        typer.Option(
            metavar="SHARE", help="Packets lost between racks, such as 0.5%. Needs netns.", show_default="no loss"
        ),
    ] = None,
    disks: Annotated[
        str,
        typer.Option(
            metavar="ext4,xfs",
            help="Give the nodes real file systems of these types in turn, for disk faults. Needs root.",
            show_default="plain folders",
        ),
    ] = "",
    directories: Annotated[int, typer.Option(min=1, metavar="COUNT", help="Log directories of each broker.")] = 1,
    saturate: Annotated[
        float,
        typer.Option(metavar="SHARE", help="Share of cycles with bulk load, retention and compaction."),
    ] = 0.5,
    bandwidth: Annotated[
        str,
        typer.Option(
            metavar="BITS",
            help="Bandwidth of each broker in saturated cycles, such as 50mbit. Needs netns.",
            show_default="unlimited",
        ),
    ] = "",
    against: Annotated[
        str | None,
        typer.Option(
            metavar="stock|rackspan|NAME|FOLDER",
            help="Instead of faults, run random workloads and operations on --distribution and on this baseline, "
            "and fail if --distribution is worse. The default of --out is then build/differential.",
            show_default="none",
        ),
    ] = None,
    draws: Annotated[
        str | None,
        typer.Option(metavar="NUMBER,...", help="Draws to run with --against, such as 3,7.", show_default="1-30"),
    ] = None,
    control: Annotated[
        Path | None,
        typer.Option(
            metavar="FOLDER",
            help="With --against, take the margins from the control of the earlier campaign in this folder.",
            show_default="first play the baseline against itself",
        ),
    ] = None,
    relay: Annotated[
        bool,
        typer.Option(
            "--relay",
            help="Let followers copy from a replica in their own rack, and add the faults that --faults calls relay.",
        ),
    ] = False,
    profile: Annotated[
        Profile,
        typer.Option(
            metavar="|".join(get_args(Profile)),
            help="Timeouts that detect faults: short ones, or Kafka's defaults for a busy machine.",
        ),
    ] = "fast-failover",
) -> None:
    """Run cycles of load and faults, read every replica after each cycle, and check for lost acknowledged records."""

    place = to or output_root() / "build" / "soak"
    if against is not None:
        differential.refuse_other_options(context)
    elif draws is not None or control is not None:
        option, value = ("--control", control) if draws is None else ("--draws", draws)
        raise usage_error(f"{option} needs --against", observed=f"{option} {value}", do="add --against stock")
    if join:
        _refuse_options_of_cycles(context)
        complete = joined(join)
        keep(complete, place)
        _conclude(complete, "check.html of each part")
        return
    seed = random.SystemRandom().randrange(1 << 31) if seed is None else seed
    if racks is None:
        racks = RELAY_RACKS if relay else RACKS
    data = {
        "name": "soak",
        "distribution": distribution,
        "racks": racks,
        "controllers": controllers,
        "profile": profile,
    }
    if level not in (None, 1, 2, 3, 4):
        raise usage_error(f"invalid level {level}", observed=f"--level {level}", do="choose 1, 2, 3 or 4")
    if against is not None:
        numbers = differential.parse_draws("1-30" if draws is None else draws)
        differential.run_differential(
            distribution, against, level, seed, numbers, to or place.with_name("differential"), control
        )
        return
    data |= at_level(level) if level else {}
    link = {key: value for key, value in (("rtt", rtt), ("loss", loss)) if value is not None}
    data |= {"links": {"default": link}} if link else {}
    spec = parse({**data, "backend": backend, "heap": HEAP, "metrics": False, "disks": {"count": directories}})
    _check_saturation(saturate, bandwidth, spec.backend)
    file_systems = _file_systems(disks, spec.backend)
    flush_level = formatted_level(spec.features, find(spec.distribution).patches) if file_systems else 0
    can = {
        *BACKENDS[spec.backend].capabilities,
        *abilities(spec, file_systems, flush_level),
        *([RELAY_ON] if relay else []),
    }
    kinds, omitted = kinds_of(faults, can), left_out(can)
    if directories > 1:
        kinds, more = for_several_directories(kinds, named=bool(faults))
        omitted += more
    build = find(spec.distribution)
    if min_racks is None:
        min_racks = 2 if build.kind == "rackspan" else 0
    require_features(build, [*spec.features, *([MIN_RACKS] if min_racks else [])])
    if relay:
        require_relay(spec, min_racks, formatted_level(spec.features, build.patches))
    require_own(place, SIGNATURES | LOG_SIGNATURE)
    report.check_folder(place, "check")
    progress = ConsoleProgress()
    install([JAVA, *([NETWORKS] if backend == "netns" else [])], progress)
    if backend == "netns":
        acquire_network_rights()
    err.print(f"seed {seed}", markup=False)
    for line in () if faults else omitted:
        err.print(line, markup=False)
    done = run_soak(
        report.runs_folder(),
        place,
        spec,
        cycles=cycles,
        seed=seed,
        rate=rate,
        min_racks=min_racks,
        first=first,
        kinds=kinds,
        faults_per_cycle=faults_per_cycle,
        progress=progress,
        file_systems=file_systems,
        saturation=Saturation(saturate, bandwidth),
        relay=relay,
    )
    _conclude(done, str(place / "check.html"))


def _file_systems(text: str, backend: str) -> list[FileSystem]:
    """The types that --disks names. Raises RackspanError if one is unknown or cannot be mounted."""

    known: dict[str, FileSystem] = {name: name for name in get_args(FileSystem)}
    names = [name.strip().lower() for name in text.split(",")] if text else []
    if not known.keys() >= set(names):
        raise usage_error("unknown file system", observed=f"--disks {text}", do="choose ext4, xfs or ext4,xfs")
    for name in names:
        require_mountable(f"cannot run the soak with --disks {name}", backend, known[name])
    return [known[name] for name in names]


def _check_saturation(share: float, bandwidth: str, backend: str) -> None:
    """Raises RackspanError (exit code 2) for a value that is invalid or would have no effect."""
    if not 0 <= share <= 1:
        raise usage_error("invalid share", observed=f"--saturate {share:g}", do="choose a number from 0 to 1")
    if not bandwidth:
        return
    try:
        bits(bandwidth)
    except ValueError as e:
        raise usage_error("invalid --bandwidth", observed=str(e), do="use a bandwidth such as 50mbit") from e
    if backend != "netns" or not share:
        raise usage_error(
            "--bandwidth would have no effect",
            observed=f"--backend {backend} --saturate {share:g}",
            do="use --backend netns, and --saturate above 0",
        )


def _refuse_options_of_cycles(context: typer.Context) -> None:
    """Raises RackspanError (exit code 2) for an option that --join would ignore."""
    if given := given_options(context, ("join", "to")):
        raise usage_error(
            "--join cannot be combined with options for running cycles",
            observed=", ".join(sorted(given)),
            do="pass only --join and --out",
        )


def _conclude(done: Soak, details: str) -> None:
    out.print(done.text(), markup=False, soft_wrap=True)
    if code := done.exit_code:
        unknown = "result unknown: a cycle was not checked completely, or no record was acknowledged"
        if done.good and done.has_unused_relay:
            unknown = "result unknown: the relay was on but never used"
        observed = "some cycles failed" if code == Exit.FAILED else unknown
        err.print(f"{observed}: see {details}", markup=False)
        raise typer.Exit(code)
