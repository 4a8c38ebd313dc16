"""`quorate chaos run` with all that the tests add: `python -m chaos.run`, or `make chaos`.

Ends with status 1 if a guarantee was broken, with 6 if this machine could not make the run. The
report is printed, and lies beside the history in `--out`.
"""

import argparse
import json
import random
import secrets
import sys
from dataclasses import dataclass
from pathlib import Path

from chaos.broken_client import BROKEN_CLIENTS, break_client
from chaos.broken_node import BROKEN
from chaos.faults import kinds_for, kinds_named
from chaos.faults.lasting import LASTING_FAULTS, RESTARTS, why_not_lasting
from chaos.full_records import FullRun
from chaos.full_runner import FullRunner
from chaos.load.workload import FULL, LIGHT, SEALED_TIMEOUT_S, FullWorkload
from chaos.program import origin_of
from chaos.stage import Stage
from quorate_cli.output.chaos_report import print_report
from quorate_cli.output.tolerant_console import TolerantConsole
from quorate_client import LocalError
from quorate_operations.chaos.run.cluster import namespace
from quorate_operations.chaos.run.command import Show, run_in_temporary_folder, snapshot_entries_for
from quorate_operations.chaos.run.kinds import find_impossible
from quorate_operations.chaos.run.records import Verdict
from quorate_operations.chaos.run.report.document import build_document
from quorate_operations.chaos.run.report.folder import ReportFolder, write_history
from quorate_operations.chaos.run.runner import Scenario

DEFAULT_OUT = Path("chaos-report")
FAILED, LOCAL_TROUBLE, INTERRUPTED = 1, 6, 130
NODES = 3
LOSING_WRITES = ("no-sync", "unchecked-files")
HOPELESS_S = 60.0  # nodes that break promises may never come to a sealed election's outcome


@dataclass(frozen=True, slots=True)
class Options:
    """What to do: `kinds` of fault (None: all that can be made here), `broken`: see broken_node.

    `lasting`: the fault that stays for the whole run, if any; see `faults/lasting.py`.
    `impatient`: see `impatient_node`.
    """

    seconds: float
    seed: int
    nodes: int = NODES
    kinds: tuple[str, ...] | None = None
    broken: str = ""
    light: bool = False
    lasting: str = ""
    impatient: bool = False

    @property
    def command(self) -> str:
        """The command that replays the schedule."""
        words = [f"make chaos SEED={self.seed} SECONDS={self.seconds:g}"]
        words += [f"NODES={self.nodes}"] if self.nodes != NODES else []
        words += [f"KINDS={','.join(self.kinds) or 'none'}"] if self.kinds is not None else []
        words += [f"LASTING={self.lasting}"] if self.lasting else []
        words += [f"BREAK={self.broken}"] if self.broken else []
        words += ["LIGHT=1"] if self.light else []
        words += ["IMPATIENT=1"] if self.impatient else []
        return " ".join(words)


def main() -> int:
    """Run, judge and report; return the exit status."""
    options, out, as_json = _options()
    namespace.enter()  # may start this program again: nothing is begun yet
    console = TolerantConsole(sys.stderr if as_json else sys.stdout)
    show = console.print_line
    if options.lasting and (reason := why_not_lasting(options.lasting)):
        show(f"error: this machine cannot make {options.lasting}: {reason}")
        return LOCAL_TROUBLE
    break_client(options.broken)
    report = ReportFolder(out)
    try:
        report.prepare()
        run, verdict = run_in_temporary_folder(
            lambda folder: _play(options, folder, report.logs, show), show
        )
    except KeyboardInterrupt:
        show("interrupted: everything is ended; no report was made")
        return INTERRUPTED
    except LocalError as error:
        show(f"error: this machine could not make the run: {error}")
        return LOCAL_TROUBLE

    report.write(run, verdict)
    _write_further_files(run, out)
    if as_json:
        sys.stdout.write(json.dumps(build_document(run, verdict), indent=2) + "\n")
    else:
        print_report(run, verdict, console)
    show(f"report: {report.page}, {report.document}; {report.history}")
    return 0 if verdict.passed else FAILED


async def _play(options: Options, folder: Path, logs: Path, show: Show) -> tuple[FullRun, Verdict]:
    scenario = _scenario(options)
    for line in scenario.introduction():
        show(line)
    rng = random.Random(options.seed)  # noqa: S311 - not for keys
    upgraded = any(planned.kind == "upgrade" for planned in scenario.schedule)
    with origin_of(options.broken, former=upgraded, impatient=options.impatient) as origin:
        stage = Stage(
            folder,
            logs=logs,
            nodes=options.nodes,
            rng=rng,
            snapshot_entries=snapshot_entries_for(options.seconds),
            origin=origin,
            by_name=bool(options.lasting),
        )
        async with stage, _workload(options, stage, rng) as workload:
            runner = FullRunner(
                scenario, stage, workload, show, lasting=options.lasting, broken=options.broken
            )
            return await runner.run()


def _scenario(options: Options) -> Scenario[Stage]:
    known = kinds_for(options.nodes)
    usual = RESTARTS if options.lasting else known
    kinds = kinds_named(usual if options.kinds is None else options.kinds, options.nodes)
    left_out = find_impossible(known.values())
    return Scenario(
        seed=options.seed,
        seconds=options.seconds,
        kinds=[kind for kind in kinds if kind.name not in left_out],
        left_out=left_out,
        command=options.command,
    )


def _workload(options: Options, stage: Stage, rng: random.Random) -> FullWorkload:
    """Return the load. Broken nodes hold sealed elections only if those are what they break."""
    # Beside a lasting fault, the majority's sealed election comes after the restarts.
    sealed = not options.lasting and options.broken in ("", "forgetful-board")
    is_hopeless = options.broken and not options.lasting
    return FullWorkload(
        lambda: stage.profile,
        rng,
        LIGHT if options.light else FULL,
        officers=options.broken not in LOSING_WRITES,  # or they wait for ever after a lost step
        sealed=sealed,
        sealed_timeout_s=HOPELESS_S if is_hopeless else SEALED_TIMEOUT_S,
    )


def _write_further_files(run: FullRun, out: Path) -> None:
    for copy in run.copies:
        write_history(out / f"{copy.name}.jsonl", copy.ops)
    for election in run.sealed:
        for node, record in election.finals.items():
            (out / f"{election.name}-{node}.qrecord").write_bytes(record)


def _options() -> tuple[Options, Path, bool]:
    parser = argparse.ArgumentParser(
        prog="python -m chaos.run", description=(__doc__ or "").partition("\n")[0]
    )
    add = parser.add_argument
    add("--seconds", type=float, default=60.0, help="how long faults are made (60)")
    add("--seed", type=int, help="what replays the schedule; else a random one")
    add("--nodes", type=int, default=3, choices=(3, 5), help="3 or 5")
    add("--kinds", default="", help="only these faults, comma-separated; `none` for none")
    add("--out", type=Path, default=DEFAULT_OUT, help=f"where the report goes ({DEFAULT_OUT})")
    add("--lasting", choices=sorted(LASTING_FAULTS), help="keep this fault, and restart the others")
    promises = sorted(BROKEN | BROKEN_CLIENTS)
    add("--break", dest="broken", choices=promises, help="break a promise: is it found?")
    add("--light", action="store_true", help="an eighth of the load, for a busy machine")
    add("--impatient", action="store_true", help="count without a silent node after 3 s, not 60")
    add("--json", action="store_true", help="print the report as JSON")
    given = parser.parse_args()
    kinds = tuple(kind for kind in given.kinds.split(",") if kind and kind != "none")
    try:
        kinds_named(kinds, given.nodes)
    except ValueError as error:
        parser.error(str(error))
    if given.lasting and not set(kinds) <= set(RESTARTS):
        parser.error(f"only these faults go with --lasting: {', '.join(RESTARTS)}")
    if given.seconds <= 0:
        parser.error("--seconds must be more than 0")
    options = Options(
        seconds=given.seconds,
        seed=secrets.randbelow(2**31) if given.seed is None else given.seed,
        nodes=given.nodes,
        kinds=None if not given.kinds else kinds,
        broken=given.broken or "",
        light=given.light,
        impatient=given.impatient,
        lasting=given.lasting or "",
    )
    return options, given.out, given.json


if __name__ == "__main__":
    sys.exit(main())
