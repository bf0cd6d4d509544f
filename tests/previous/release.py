"""Runs programs on the driver of one release."""

import os
import select
import subprocess
from collections.abc import Callable

from program import Program

Transcript = list[str]  # one line of observations for each step
Run = Callable[[Program, int], Transcript]  # the number seeds the simulator's schedule

# The last line of a transcript begins with this if the driver has crashed or hung.
FAILURE = "driver="


class Driver:
    def __init__(self, command: list[str], silent_waits_max: int = 300) -> None:
        self.command = command
        # Counting waits, unlike a deadline, tolerates a machine that is suspended.
        self.silent_waits_max = silent_waits_max
        self.process: subprocess.Popen[bytes] | None = None

    def __call__(self, program: Program, schedule: int) -> Transcript:
        if self.process is None:
            self.process = subprocess.Popen(
                self.command, bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE
            )
        assert self.process.stdin and self.process.stdout
        try:
            self.process.stdin.write("\n".join([str(schedule), *map(str, program), "\n"]).encode())
        except BrokenPipeError:
            return [f"{FAILURE}exit {self.close()}"]
        pipe = self.process.stdout.fileno()
        output = bytearray()
        lines = 0
        while lines <= len(program):
            is_ready = any(
                select.select([pipe], [], [], 0.1)[0] for _ in range(self.silent_waits_max)
            )
            chunk = os.read(pipe, 1 << 16) if is_ready else b""
            if not chunk:
                failure = f"exit {self.process.wait()}" if is_ready else "hang"
                self.close()
                finished = output.decode().split("\n")[: min(lines, len(program) - 1)]
                return [*finished, FAILURE + failure]
            output += chunk
            lines += chunk.count(b"\n")
        return output.decode().split("\n")[: len(program)]

    def close(self) -> int | None:
        process, self.process = self.process, None
        if process is None:
            return None
        with process:
            process.kill()
        return process.returncode
