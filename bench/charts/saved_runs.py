"""Reads the JSON lines that bench/measure.sh saves, and refuses unsound figures."""

import json
import math
import statistics
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

ROUNDS_MIN = 3
LOG_ENGINES = ("oncelog", "RocksDB", "raft-engine")
BROKER_ENGINES = ("oncelog", "Kafka", "Kafka, flush.messages=1")
RESTART_ENGINES = ("oncelog", "RocksDB")
JOB_ENGINES = ("oncelog", "SQLite")
RATE_ENGINES = ("oncelog", "bare device", "RocksDB", "SQLite")
BACKLOG_BATCHES = ("200 bytes", "1 kB", "16 kB")
PERCENTILES = {"p50": "p50_us", "p90": "p90_us", "p99": "p99_us", "p99.9": "p99_9_us"}
LATENCY_SAMPLES_MIN = 10_000  # leaves ten above the p99.9
LATENCY_UNIT = "ms"
RESTART_UNIT = "seconds"
# The first element of a row's position.
BROKER_SECTION, JOB_SECTION, LOG_SECTION, LATENCY_SECTION = range(4)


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
    count: int
    release: str
    cpu: str
    is_steady: bool  # false if Kafka's rate was still rising when its warm-up ended


Results = dict[Row, dict[str, Rounds]]
# A row, an engine's JSON object, the key of its figure, and the factor to the row's unit.
Figures = Iterator[tuple[Row, dict[str, Any], str, float]]


def all_rounds(all_results: Iterable[Results]) -> list[Rounds]:
    groups = (group for results in all_results for group in results.values())
    return [rounds for group in groups for rounds in group.values()]


def releases_of(all_results: Iterable[Results]) -> list[str]:
    return sorted({rounds.release for rounds in all_rounds(all_results)})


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
    """A run repeats the warnings of its results, which `parse_many_logs` judges for each."""
    repeated = tuple(text for result in source.get("results", []) for text in result["warnings"])
    if warnings := [text for text in source["warnings"] if not text.endswith(repeated)]:
        raise InputError(f"the benchmark warned: {json.dumps(warnings)}")


def format_size(size: float) -> str:
    for unit, name in ((1000, "kB"), (1024, "KiB")):
        if size % unit == 0:
            return f"{size // unit:,} {name}"
    return f"{size:,} bytes"


def parse_broker(run: dict[str, Any]) -> Figures:
    def partitions() -> str:
        count = positive(run, "partitions")
        return f"{count:,} partition{'' if count == 1 else 's'}"

    def records() -> str:
        return f"{format_size(positive(run, 'record_bytes'))} to {partitions()}"

    key, factor = "per_second", 1.0
    match run["workload"]:
        case "broker-produce":
            place, title, detail, unit = 0, "Appends", records(), "records/s"
        case "broker-transactions":
            place, title, detail, unit = 1, "Transactions", records(), "transactions/s"
        case "broker-backlog":
            if run["batch"] not in BACKLOG_BATCHES:
                raise InputError(f"unknown batch {run['batch']!r}; expected {BACKLOG_BATCHES}")
            place = 2 + BACKLOG_BATCHES.index(run["batch"])
            title, unit, key = "A consumer's backlog", "MB/s", "mb_per_second"
            detail = f"cached, in batches of {run['batch']}"
        case "broker-restart":
            place, title, unit = 5, "Restart after a kill", RESTART_UNIT
            detail = f"{partitions()}; with Kafka's JVM start and a 2 s session"
            key, factor = "restart_ms", 1e-3
        case other:
            raise InputError(f"unknown workload {other!r}")
    row = Row((BROKER_SECTION, place), title, detail, unit, BROKER_ENGINES)
    for engine in objects(run, "engines"):
        yield row, engine, key, factor


def parse_job(run: dict[str, Any]) -> Figures:
    records, size = positive(run, "records"), positive(run, "record_bytes")
    keys = positive(run, "keys") if "keys" in run else 0
    title = f"The job with {keys:,} counts" if keys else "Exactly-once job"
    detail = f"{records:,} × {format_size(size)} per transaction"
    row = Row((JOB_SECTION, keys, -records), title, detail, "records/s", JOB_ENGINES)
    for engine in objects(run, "engines"):
        yield row, engine, "per_second", 1


def parse_many_logs(run: dict[str, Any]) -> Figures:
    size = positive(run, "records") * positive(run, "record_bytes")
    in_flight = positive(run, "in_flight")
    for result in objects(run, "results"):
        logs = positive(result, "logs")
        for engine in objects(result, "engines"):
            # The appends before a cold read only fill the logs. Their rate is not drawn, so the
            # warnings about that rate do not apply.
            if "cold_ms" in engine:
                yield parse_cold_read(run, logs, engine)
                continue
            refuse_warnings(result)
            detail = f"{format_size(size)} to {logs:,} logs, {in_flight:,} in flight"
            row = Row((LOG_SECTION, 0, -size, logs), "Durable appends", detail, "MB/s", LOG_ENGINES)
            yield row, engine, "per_second", size / 1e6


def parse_cold_read(
    run: dict[str, Any], logs: float, engine: dict[str, Any]
) -> tuple[Row, dict[str, Any], str, float]:
    if run["rounds"] != 1:
        raise InputError(f"a cold read has {run['rounds']} rounds; expected a line for each")
    count = positive(engine, "cold_logs")
    detail = f"{count:,} of {logs:,} logs; RocksDB fully compacted"
    row = Row((LOG_SECTION, 1, logs, count), "Cold read", detail, "MB/s", LOG_ENGINES)
    return row, engine, "cold_bytes", 1e-3 / positive(engine, "cold_ms")


def parse_restart(run: dict[str, Any]) -> Figures:
    logs = positive(run, "logs")
    detail = f"{logs:,} logs, after a power loss"
    row = Row((LOG_SECTION, 2, logs), "Restart", detail, RESTART_UNIT, RESTART_ENGINES)
    for engine in objects(run, "engines"):
        yield row, engine, "restart_ms", 1e-3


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
            position = (LATENCY_SECTION, rate, logs, size, number)
            yield Row(position, label, detail, LATENCY_UNIT, RATE_ENGINES), engine, key, 1e-3


def parse_rounds(run: dict[str, Any], engine: dict[str, Any], key: str, factor: float) -> Rounds:
    median = positive(engine, key)
    count = int(positive(run, "rounds"))
    match engine[f"{key}_range"] if count > 1 else [median, median]:
        case [int() | float() as low, int() | float() as high] if 0 < low <= median <= high:
            return Rounds(
                median=median * factor,
                low=low * factor,
                high=high * factor,
                count=count,
                release=run["environment"]["version"],
                cpu=run["environment"]["CPU"],
                is_steady=run.get("steady", True),
            )
        case other:
            raise InputError(f"{key}_range is {json.dumps(other)}; expected one around {median}")


def parse_line(line: bytes) -> Iterator[tuple[Row, str, Rounds]]:
    try:
        run = json.loads(line.decode(errors="replace"))
    except json.JSONDecodeError as error:
        raise InputError(f"invalid JSON at column {error.colno}: {error.msg}") from error
    match run:
        case {"workload": str(workload)} if workload.startswith("broker-"):
            figures = list(parse_broker(run))
        case {"workload": "job"}:
            figures = list(parse_job(run))
        case {"workload": "many-logs"}:
            figures = list(parse_many_logs(run))
        case {"workload": "restart"}:
            figures = list(parse_restart(run))
        case {"workload": "append", "rate": _}:
            figures = list(parse_fixed_rate(run))
        case _:
            raise InputError("expected a line that bench/measure.sh has saved")
    refuse_warnings(run)
    for row, engine, key, factor in figures:
        name = "oncelog" if engine["name"] == "oncelog, journal" else engine["name"]
        if name not in row.engines:
            raise InputError(f"unknown engine {name!r}; expected {', '.join(row.engines)}")
        yield row, name, parse_rounds(run, engine, key, factor)


def parse_file(path: Path) -> Iterator[tuple[Row, str, Rounds]]:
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


def combine(lines: list[Rounds]) -> Rounds:
    """Combines an engine's lines: one with all its rounds, or one for each round."""
    count = sum(line.count for line in lines)
    if count < ROUNDS_MIN:
        raise InputError(f"has {count} of the {ROUNDS_MIN} required rounds")
    if len(releases := sorted({line.release for line in lines})) > 1:
        raise InputError(f"has rounds of {' and '.join(releases)}")
    if len(lines) == 1:
        return lines[0]
    if count > len(lines):
        raise InputError(f"has a median among its {len(lines)} lines")
    values = [line.median for line in lines]
    median = statistics.median(values)
    return replace(lines[0], median=median, low=min(values), high=max(values), count=count)


def read_disk(directory: Path) -> Results:
    samples: dict[tuple[Row, str], list[Rounds]] = {}
    for path in sorted(directory.glob("*.jsonl")):
        for row, engine, rounds in parse_file(path):
            samples.setdefault((row, engine), []).append(rounds)
    if not samples:
        raise InputError(f"{directory}: no *.jsonl files; see bench/README.md")
    results: Results = {}
    for (row, engine), lines in samples.items():
        try:
            results.setdefault(row, {})[engine] = combine(lines)
        except InputError as error:
            message = f"{directory}: {engine} {error} for: {row.title}, {row.detail}"
            raise InputError(message) from error
    return results
