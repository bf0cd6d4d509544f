#!/usr/bin/python3
"""Measures how long a single broker takes to restart, until every partition has taken an append.

    sudo oncelog bench slow-disk --preset cloud --size-mib 4000 -- \\
      bench/kafka/restart.py PARTITIONS oncelog PROGRAM
    ... bench/kafka/restart.py PARTITIONS kafka "$(bench/kafka/classpath)"

By default, it restarts with a cold page cache, after a clean stop and after a crash. That needs
xfsprogs and unmounts the slow disk, and so runs on no other. --kill runs on any disk, in the
directory ONCELOG_BENCH_DIR. Needs python3-kafka. The records come from `oncelog bench values`; for
Kafka, ONCELOG names that program if it is not in PATH.
"""

import argparse
import io
import itertools
import json
import os
import resource
import shutil
import socket
import subprocess
import sys
import time
from pathlib import Path

from kafka.protocol.admin import CreateTopicsRequest
from kafka.protocol.api import Request, RequestHeader, Response
from kafka.protocol.produce import ProduceRequest
from kafka.record.memory_records import MemoryRecordsBuilder

APPENDS_PER_SECOND = 20_000
APPENDS_PER_REQUEST = 200
DISK = Path(os.environ.get("ONCELOG_BENCH_DIR", ""))
HOME = DISK / "broker"
ENGINES = {"oncelog": "oncelog", "kafka": "Kafka", "kafka-flushing": "Kafka, flush.messages=1"}


def output_of(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True).strip()


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return int(server.getsockname()[1])


def exchange(port: int, request: Request) -> Response:
    header = RequestHeader(request)
    body = header.encode() + request.encode()
    with socket.create_connection(("127.0.0.1", port)) as connection:
        connection.sendall(len(body).to_bytes(4, "big") + body)
        stream = connection.makefile("rb")
        response = stream.read(int.from_bytes(stream.read(4), "big"))
    return request.RESPONSE_TYPE.decode(io.BytesIO(response[4:]))


def encode_batch(value: str) -> bytes:
    batch = MemoryRecordsBuilder(magic=2, compression_type=0, batch_size=2048)
    batch.append(time.time_ns() // 1_000_000, None, value.encode())
    batch.close()
    return bytes(batch.buffer())


class Broker:
    def __init__(self, kind: str, program: str) -> None:
        self.port, controller = free_port(), free_port()
        self.flushes_each_append = kind == "kafka-flushing"
        oncelog = program if kind == "oncelog" else os.environ.get("ONCELOG", "oncelog")
        values = output_of(oncelog, "bench", "values", "--record-bytes", "1024").splitlines()
        self.batches = itertools.cycle([encode_batch(value) for value in values])
        HOME.mkdir()
        if kind == "oncelog":
            self.command = [program, "serve", f"{HOME}/data", "--port", str(self.port)]
            return
        config = HOME / "server.properties"
        settings = [
            "node.id=1",
            f"log.dirs={HOME}/data",
            f"listeners=PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{controller}",
            "process.roles=broker,controller",
            f"controller.quorum.voters=1@127.0.0.1:{controller}",
            "controller.listener.names=CONTROLLER",
            "num.recovery.threads.per.data.dir=8",
            # A restarted broker cannot register until its earlier session has expired.
            "broker.session.timeout.ms=2000",
            "broker.heartbeat.interval.ms=300",
        ]
        if self.flushes_each_append:
            settings.append("log.flush.interval.messages=1")
        config.write_text("\n".join(settings))
        java = ["java", "-Xmx1g", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-cp", program]
        cluster = "b25jZWxvZy1iZW5jaG1hcg"
        output_of(*java, "kafka.tools.StorageTool", "format", "-t", cluster, "-c", config)
        self.command = [*java, "kafka.Kafka", str(config)]

    def __enter__(self) -> subprocess.Popen[bytes]:
        self.process = subprocess.Popen(self.command, stdout=sys.stderr)
        return self.process

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def ask(self, request: Request) -> Response:
        while self.process.poll() is None:
            try:
                return exchange(self.port, request)
            except ConnectionRefusedError:
                time.sleep(0.02)
        sys.exit("the broker has exited")

    def append_to(self, partitions: list[int]) -> int:
        """Returns the number of records that those partitions had before."""
        records = 0
        while partitions:
            data = [(partition, next(self.batches)) for partition in partitions]
            results = self.ask(ProduceRequest[3](None, -1, 60_000, [("t", data)])).topics[0][1]
            partitions = [partition for partition, error, *_ in results if error]
            records += sum(offset for _, error, offset, *_ in results if not error)
            time.sleep(0.05 if partitions else 0)
        return records

    def fill(self, partitions: int, seconds: int) -> int:
        """Returns the number of records. A flushing Kafka gets as many as it takes in that time."""
        created = self.ask(CreateTopicsRequest[2]([("t", partitions, 1, [], [])], 600_000, False))
        if created.topic_errors[0][1]:
            sys.exit(f"cannot create the topic: {created}")
        self.append_to(list(range(partitions)))
        begun = time.monotonic()
        step = min(APPENDS_PER_REQUEST, partitions)
        for sent in range(0, seconds * APPENDS_PER_SECOND, step):
            time.sleep(max(0, begun + sent / APPENDS_PER_SECOND - time.monotonic()))
            self.append_to([number % partitions for number in range(sent, sent + step)])
            if self.flushes_each_append and time.monotonic() - begun > seconds:
                break
        return partitions + sent + step

    def time_restart(self, partitions: int, records: int) -> float:
        begun = time.monotonic()
        with self:
            found = self.append_to(list(range(partitions)))
            seconds = time.monotonic() - begun
        if found < records:
            sys.exit(f"the broker has {found} of {records} records")
        shutil.rmtree(HOME)
        return seconds


def remount() -> None:
    device = output_of("findmnt", "-no", "SOURCE", DISK)
    with open(device, "rb"):  # keeps the loop device attached
        time.sleep(1)  # the kernel closes the files of a killed process's rings later
        output_of("umount", DISK)
        output_of("mount", device, DISK)
    output_of("blockdev", "--flushbufs", device)


def measure(partitions: int, kind: str, program: str, is_clean: bool) -> float:
    broker = Broker(kind, program)
    output_of("sync", "-f", DISK)
    with broker as process:
        records = broker.fill(partitions, 5 if is_clean else 30)
        if is_clean:
            process.terminate()
            process.wait()
    if not is_clean and kind == "oncelog":  # Kafka would lose the records that it has to recover
        output_of("xfs_io", "-x", "-c", "shutdown", DISK)
    remount()
    return broker.time_restart(partitions, records)


def report_kill(partitions: int, kind: str, program: str, fill_seconds: int) -> None:
    broker = Broker(kind, program)
    output_of("sync", "-f", DISK)
    with broker:
        records = broker.fill(partitions, fill_seconds)
    time.sleep(1)  # the kernel closes the files of a killed process's rings later
    milliseconds = broker.time_restart(partitions, records) * 1000
    engine = {"name": ENGINES[kind], "restart_ms": milliseconds, "records": records}
    workload = {"workload": "broker-restart", "partitions": partitions}
    print(json.dumps({**workload, "run_ms": fill_seconds * 1000, "rounds": 1, "engines": [engine]}))


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError(f"{text} is not positive")
    return int(text)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("partitions", type=positive)
    parser.add_argument("kind", choices=ENGINES, help="kafka-flushing has flush.messages=1")
    parser.add_argument("program", help="the oncelog program, or Kafka's class path")
    parser.add_argument(
        "--kill",
        type=positive,
        metavar="SECONDS",
        help="kill the broker after SECONDS of appends, keep the page cache, and print JSON",
    )
    arguments = parser.parse_args()
    if not os.environ.get("ONCELOG_BENCH_DIR"):
        parser.error("ONCELOG_BENCH_DIR must name a directory on the disk to measure")
    if not arguments.kill and not DISK.parent.name.startswith("oncelog-slow-disk"):
        parser.error("without --kill, this must run under `oncelog bench slow-disk`")
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    if arguments.kill:
        report_kill(arguments.partitions, arguments.kind, arguments.program, arguments.kill)
        return
    for ending, is_clean in (("a clean stop", True), ("a crash", False)):
        seconds = measure(arguments.partitions, arguments.kind, arguments.program, is_clean)
        print(f"after {ending}: {seconds:.1f} s", flush=True)


if __name__ == "__main__":
    main()
