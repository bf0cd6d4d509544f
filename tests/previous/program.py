"""A program is a list of steps, each written as `CALL NAME=VALUE...`."""

from typing import NamedTuple


class Step(NamedTuple):
    call: str
    arguments: dict[str, str]

    def __str__(self) -> str:
        return " ".join([self.call, *(f"{name}={value}" for name, value in self.arguments.items())])

    def without(self, name: str) -> Step:
        return Step(self.call, {key: value for key, value in self.arguments.items() if key != name})


Program = list[Step]


def parse_program(text: str) -> Program:
    lines = [line.split() for line in text.splitlines() if line.strip()]
    return [Step(call, dict(word.split("=", 1) for word in words)) for call, *words in lines]
