#!/usr/bin/python3
"""Measures how long a single broker takes to restart, until every partition has taken an append.

    sudo oncelog bench slow-disk --preset cloud --size-mib 4000 -- \\
      bench/kafka/restart.py PARTITIONS oncelog PROGRAM
    ... bench/kafka/restart.py PARTITIONS kafka "$(bench/kafka/classpath)"

Needs python3-kafka and xfsprogs. It unmounts the slow disk, and so runs on no other.
"""

import io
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


def output_of(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True).strip()


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]


def exchange(port: int, request: Request) -> Response:
    header = RequestHeader(request)
    body = header.encode() + request.encode()
    with socket.create_connection(("127.0.0.1", port)) as connection:
        connection.sendall(len(body).to_bytes(4, "big") + body)
        stream = connection.makefile("rb")
        response = stream.read(int.from_bytes(stream.read(4), "big"))
    return request.RESPONSE_TYPE.decode(io.BytesIO(response[4:]))


class Broker:
    def __init__(self, kind: str, program: str) -> None:
        self.port, controller = free_port(), free_port()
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
        ]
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

    def append_to(self, partitions: list[int]) -> None:
        batch = MemoryRecordsBuilder(magic=2, compression_type=0, batch_size=2048)
        batch.append(time.time_ns() // 1_000_000, None, bytes(1024))
        batch.close()
        while partitions:
            data = [(partition, bytes(batch.buffer())) for partition in partitions]
            results = self.ask(ProduceRequest[3](None, -1, 60_000, [("t", data)])).topics[0][1]
            partitions = [partition for partition, error, *_ in results if error]
            time.sleep(0.05 if partitions else 0)

    def fill(self, partitions: int, seconds: int) -> None:
        created = self.ask(CreateTopicsRequest[2]([("t", partitions, 1, [], [])], 600_000, False))
        if created.topic_errors[0][1]:
            sys.exit(f"cannot create the topic: {created}")
        self.append_to(list(range(partitions)))
        begun = time.monotonic()
        step = min(APPENDS_PER_REQUEST, partitions)
        for sent in range(0, seconds * APPENDS_PER_SECOND, step):
            time.sleep(max(0, begun + sent / APPENDS_PER_SECOND - time.monotonic()))
            self.append_to([number % partitions for number in range(sent, sent + step)])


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
        broker.fill(partitions, 5 if is_clean else 30)
        if is_clean:
            process.terminate()
            process.wait()
    if not is_clean and kind == "oncelog":  # Kafka would lose the records that it has to recover
        output_of("xfs_io", "-x", "-c", "shutdown", DISK)
    remount()
    begun = time.monotonic()
    with broker:
        broker.append_to(list(range(partitions)))
        seconds = time.monotonic() - begun
    shutil.rmtree(HOME)
    return seconds


def main() -> None:
    is_slow_disk = DISK.parent.name.startswith("oncelog-slow-disk")
    if len(sys.argv) != 4 or sys.argv[2] not in ("oncelog", "kafka") or not is_slow_disk:
        sys.exit(__doc__)
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    for ending, is_clean in (("a clean stop", True), ("a crash", False)):
        seconds = measure(int(sys.argv[1]), sys.argv[2], sys.argv[3], is_clean)
        print(f"after {ending}: {seconds:.1f} s", flush=True)


if __name__ == "__main__":
    main()
