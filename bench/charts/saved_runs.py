"""Reads saved output of `oncelog bench compare --rounds 1 --json`, and refuses unsound figures."""

import json
import math
import statistics
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

ROUNDS_MIN = 3
LOG_ENGINES = ("oncelog", "RocksDB", "raft-engine")
JOB_ENGINES = ("oncelog", "SQLite")
RATE_ENGINES = ("oncelog", "bare device", "RocksDB", "SQLite")
PERCENTILES = {"p50": "p50_us", "p90": "p90_us", "p99": "p99_us", "p99.9": "p99_9_us"}
LATENCY_SAMPLES_MIN = 10_000  # leaves ten above the p99.9
LATENCY_UNIT = "ms"


class InputError(Exception):
    """Saved output that cannot be drawn."""


@dataclass(frozen=True, order=True)
class Row:
    """One figure of a workload. Rows are drawn in the order of their positions."""

    position: tuple[float, ...]
    title: str
    detail: str
    unit: str
    engines: tuple[str, ...]


@dataclass(frozen=True)
class Rounds:
    """One engine's results in a row."""

    median: float
    low: float
    high: float


Results = dict[Row, dict[str, Rounds]]
Figures = Iterator[tuple[Row, str, float]]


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


def refuse_warnings(source: dict[str, Any]) -> None:
    if warnings := source["warnings"]:
        raise InputError(f"the benchmark warned: {json.dumps(warnings)}")


def format_size(size: float) -> str:
    for unit, name in ((1000, "kB"), (1024, "KiB")):
        if size % unit == 0:
            return f"{size // unit:,} {name}"
    return f"{size:,} bytes"


def parse_job(run: dict[str, Any]) -> Figures:
    records, size = positive(run, "records"), positive(run, "record_bytes")
    keys = positive(run, "keys") if "keys" in run else 0
    title = f"The job with {keys:,} counts" if keys else "Exactly-once job"
    detail = f"{records:,} × {format_size(size)} per transaction"
    row = Row((0, -records, keys), title, detail, "records/s", JOB_ENGINES)
    for engine in objects(run, "engines"):
        yield row, engine["name"], positive(engine, "per_second")


def parse_many_logs(run: dict[str, Any]) -> Figures:
    size = positive(run, "records") * positive(run, "record_bytes")
    in_flight = positive(run, "in_flight")
    for result in objects(run, "results"):
        logs = positive(result, "logs")
        detail = f"{format_size(size)} to {logs:,} logs, {in_flight:,} in flight"
        appends = Row((2, -size, logs), "Durable appends", detail, "MB/s", LOG_ENGINES)
        read = Row((1, logs), "Cold read", f"one log among {logs:,}", "MB/s", LOG_ENGINES)
        for engine in objects(result, "engines"):
            name = "oncelog" if engine["name"] == "oncelog, journal" else engine["name"]
            # The appends before a cold read only fill the logs. Their rate is not drawn, so the
            # warnings about that rate do not apply.
            if "read_ms" in engine:
                yield read, name, positive(engine, "read_bytes") / positive(engine, "read_ms") / 1e3
            else:
                refuse_warnings(result)
                yield appends, name, positive(engine, "per_second") * size / 1e6


def parse_fixed_rate(run: dict[str, Any]) -> Figures:
    rate, logs = positive(run, "rate"), positive(run, "logs")
    size = positive(run, "records") * positive(run, "record_bytes")
    if (samples := rate * positive(run, "run_ms") / 1000) < LATENCY_SAMPLES_MIN:
        raise InputError(f"the run has {samples:.0f} appends; expected {LATENCY_SAMPLES_MIN}")
    detail = f"{rate:,} appends of {format_size(size)} per second to {logs:,} logs"
    for engine in objects(run, "engines"):
        if engine["overloaded"]:
            raise InputError(f"{engine['name']} was overloaded; lower --rate")
        for number, (label, key) in enumerate(PERCENTILES.items()):
            row = Row((3, rate, logs, size, number), label, detail, LATENCY_UNIT, RATE_ENGINES)
            yield row, engine["name"], positive(engine, key) / 1000


def parse_line(line: bytes) -> Figures:
    try:
        run = json.loads(line.decode(errors="replace"))
    except json.JSONDecodeError as error:
        raise InputError(f"invalid JSON at column {error.colno}: {error.msg}") from error
    match run:
        case {"workload": "job"}:
            figures = list(parse_job(run))
        case {"workload": "many-logs"}:
            figures = list(parse_many_logs(run))
        case {"workload": "append", "rate": _}:
            figures = list(parse_fixed_rate(run))
        case _:
            raise InputError("expected the output of --workload job, many-logs or --rate")
    if run["rounds"] != 1:
        raise InputError(f"rounds is {run['rounds']}; expected 1, because a median has no range")
    refuse_warnings(run)
    for row, engine, value in figures:
        if engine not in row.engines:
            raise InputError(f"unknown engine {engine!r}; expected {', '.join(row.engines)}")
        yield row, engine, value


def parse_file(path: Path) -> Figures:
    lines = path.read_bytes().splitlines()
    if not lines:
        raise InputError(f"{path}:1: the file is empty; did its benchmark fail?")
    for number, line in enumerate(lines, start=1):
        try:
            yield from parse_line(line)
        except KeyError as error:
            raise InputError(f"{path}:{number}: missing key {error}") from error
        except InputError as error:
            raise InputError(f"{path}:{number}: {error}") from error


def read_disk(directory: Path) -> Results:
    samples: dict[tuple[Row, str], list[float]] = {}
    for path in sorted(directory.glob("*.jsonl")):
        for row, engine, value in parse_file(path):
            samples.setdefault((row, engine), []).append(value)
    if not samples:
        raise InputError(f"{directory}: no *.jsonl files; see bench/README.md")
    results: Results = {}
    for (row, engine), values in samples.items():
        if len(values) < ROUNDS_MIN:
            raise InputError(
                f"{directory}: {engine} has {len(values)} of the {ROUNDS_MIN} required rounds "
                f"for: {row.title}, {row.detail}"
            )
        rounds = Rounds(statistics.median(values), min(values), max(values))
        results.setdefault(row, {})[engine] = rounds
    return results
