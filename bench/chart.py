#!/usr/bin/python3
"""Draws the README's speed chart from saved benchmark output. Needs python3-matplotlib.

Each line of RESULTS/fast-disk/*.jsonl and RESULTS/cloud-volume/*.jsonl is the output of one
`oncelog bench compare --json`. bench/README.md has the commands that save them.
"""

import argparse
import json
import math
import statistics
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

try:
    import matplotlib.style
    from matplotlib.axes import Axes
    from matplotlib.figure import Figure
except ImportError as error:
    sys.exit(f"chart.py: {error}; install python3-matplotlib")

PROJECT = Path(__file__).resolve().parent.parent
DISKS = {"fast-disk": "Fast disk", "cloud-volume": "Simulated cloud volume"}
LOG_ENGINES = ("oncelog", "RocksDB", "raft-engine")
JOB_ENGINES = ("oncelog", "SQLite")
ONCELOG_COLOR, PEER_COLOR, NOTE_COLOR = "#0969da", "#afb8c1", "#57606a"
STYLE = {
    "font.size": 9,
    "figure.facecolor": "white",  # Opaque, because no text color suits light and dark pages.
    "svg.hashsalt": "oncelog",  # Element ids are random without it.
}


class InputError(Exception):
    """Saved output that cannot be drawn."""


@dataclass(frozen=True, order=True)
class Row:
    """A workload. Rows are drawn in the order of their positions."""

    position: tuple[float, ...]
    title: str
    detail: str
    unit: str
    engines: tuple[str, ...]
    better: str = "higher"


@dataclass(frozen=True)
class Sample:
    """One engine's result, which is the median of `rounds` runs."""

    engine: str
    value: float
    rounds: int


Results = dict[Row, list[Sample]]


def positive(source: dict[str, Any], key: str) -> float:
    value: float = source[key]
    if type(value) not in (int, float) or not 0 < value < math.inf:
        raise InputError(f"{key} is {json.dumps(value)}; expected a positive number")
    return value


def objects(source: dict[str, Any], key: str) -> list[dict[str, Any]]:
    value = source[key]
    if not (isinstance(value, list) and value and all(isinstance(item, dict) for item in value)):
        raise InputError(f"{key} is {json.dumps(value)}; expected a list of one or more objects")
    return value


def format_size(size: float) -> str:
    for unit, name in ((1000, "kB"), (1024, "KiB")):
        if size % unit == 0:
            return f"{size // unit:,} {name}"
    return f"{size:,} bytes"


def format_value(value: float) -> str:
    """Rounds to three significant digits."""
    return f"{float(f'{value:.3g}'):,.12g}"


def parse_job(run: dict[str, Any]) -> Iterator[tuple[Row, str, float]]:
    records, size = positive(run, "records"), positive(run, "record_bytes")
    detail = f"{records:,} × {format_size(size)} per transaction"
    row = Row((2, records), "Exactly-once job", detail, "records/s", JOB_ENGINES)
    for engine in objects(run, "engines"):
        yield row, engine["name"], positive(engine, "per_second")


def parse_many_logs(run: dict[str, Any]) -> Iterator[tuple[Row, str, float]]:
    size = positive(run, "records") * positive(run, "record_bytes")
    in_flight = positive(run, "in_flight")
    for result in objects(run, "results"):
        logs = positive(result, "logs")
        detail = f"{format_size(size)} to {logs:,} logs, {in_flight:,} in flight"
        appends = Row((0, -size, logs), "Durable appends", detail, "MB/s", LOG_ENGINES)
        read = Row((1, logs), "Cold read", f"one log among {logs:,}", "ms", LOG_ENGINES, "lower")
        for engine in objects(result, "engines"):
            name = "oncelog" if engine["name"] == "oncelog, journal" else engine["name"]
            # The appends before a cold read only fill the logs, so their rate is not drawn.
            if "read_ms" in engine:
                yield read, name, positive(engine, "read_ms")
            else:
                yield appends, name, positive(engine, "per_second") * size / 1e6


def parse_line(line: bytes) -> Iterator[tuple[Row, Sample]]:
    try:
        run = json.loads(line.decode(errors="replace"))
    except json.JSONDecodeError as error:
        raise InputError(f"invalid JSON at column {error.colno}: {error.msg}") from error
    match run:
        case {"workload": "job"}:
            figures = parse_job(run)
        case {"workload": "many-logs"}:
            figures = parse_many_logs(run)
        case _:
            raise InputError("expected an object whose workload is job or many-logs")
    for row, engine, value in figures:
        if engine not in row.engines:
            raise InputError(f"unknown engine {engine!r}; expected {', '.join(row.engines)}")
        yield row, Sample(engine, value, int(positive(run, "rounds")))


def read_disk(directory: Path) -> Results:
    results: Results = {}
    for path in sorted(directory.glob("*.jsonl")):
        lines = path.read_bytes().splitlines()
        if not lines:
            raise InputError(f"{path}:1: the file is empty; did its benchmark fail?")
        for number, line in enumerate(lines, start=1):
            try:
                for row, sample in parse_line(line):
                    results.setdefault(row, []).append(sample)
            except KeyError as error:
                raise InputError(f"{path}:{number}: missing key {error}") from error
            except InputError as error:
                raise InputError(f"{path}:{number}: {error}") from error
    if not results:
        raise InputError(f"{directory}: no *.jsonl files; see bench/README.md")
    return results


def draw_label(axes: Axes, row: Row) -> None:
    axes.axis("off")
    axes.text(0, 0.8, row.title, va="center", weight="bold")
    axes.text(0, 0.5, row.detail, va="center")
    axes.text(0, 0.2, f"{row.unit}, {row.better} is better", va="center", color=NOTE_COLOR)


def draw_bars(axes: Axes, row: Row, samples: list[Sample]) -> None:
    """Draws each engine's median. An engine without samples is marked, never left out."""
    runs = {name: [s for s in samples if s.engine == name] for name in row.engines}
    medians = {name: statistics.median(s.value for s in own) for name, own in runs.items() if own}
    best = (max if row.better == "higher" else min)(medians.values(), default=None)
    longest = max(medians.values(), default=1)
    for y, name in enumerate(row.engines):
        if name not in medians:
            axes.text(0.03, y, "not measured", va="center", color=NOTE_COLOR)
            continue
        width = medians[name] / longest
        axes.barh(y, width, color=ONCELOG_COLOR if name == "oncelog" else PEER_COLOR)
        label = f"{format_value(medians[name])} ({sum(s.rounds for s in runs[name])})"
        weight = "bold" if medians[name] == best else "normal"
        axes.text(width + 0.03, y, label, va="center", weight=weight)
    axes.set(xlim=(0, 1.7), ylim=(len(LOG_ENGINES) - 0.5, -0.5), xticks=[])
    axes.set_yticks(range(len(row.engines)), row.engines)
    axes.tick_params(length=0)
    axes.set_frame_on(False)


def draw(disks: dict[str, Results]) -> Figure:
    rows = sorted({row for results in disks.values() for row in results})
    margin = 0.5  # inches, above and below the rows
    height = 0.72 * len(rows) + 2 * margin
    figure = Figure(figsize=(9, height))
    figure.subplots_adjust(
        left=0.02,
        right=0.99,
        bottom=margin / height,
        top=1 - margin / height,
        wspace=0.4,
        hspace=0.35,
    )
    grid = figure.subplots(
        len(rows), 1 + len(disks), squeeze=False, width_ratios=[1.1] + [1] * len(disks)
    )
    for row, (label, *panels) in zip(rows, grid, strict=True):
        draw_label(label, row)
        for panel, results in zip(panels, disks.values(), strict=True):
            draw_bars(panel, row, results.get(row, []))
    for panel, title in zip(grid[0][1:], disks, strict=True):
        panel.set_title(title, loc="left", weight="bold", pad=10)
    note = (
        "Medians, with the number of runs in parentheses. "
        "Each group of bars has its own scale, and its best figure is bold."
    )
    figure.text(0.02, 0.3 * margin / height, note, color=NOTE_COLOR)
    return figure


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "--results", type=Path, default=PROJECT / "bench/results", help="default: bench/results"
    )
    parser.add_argument(
        "--output", type=Path, default=PROJECT / "docs/speed.svg", help="default: docs/speed.svg"
    )
    arguments = parser.parse_args()
    if arguments.output.suffix != ".svg":
        parser.error(f"--output {arguments.output}: expected a name that ends in .svg")
    try:
        disks = {title: read_disk(arguments.results / name) for name, title in DISKS.items()}
        with matplotlib.style.context(["default", STYLE]):
            draw(disks).savefig(arguments.output, metadata={"Date": None, "Creator": None})
    except (InputError, OSError) as error:
        sys.exit(f"chart.py: {error}")


if __name__ == "__main__":
    main()
