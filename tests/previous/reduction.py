"""Shortens a program while it still shows a difference."""

from collections.abc import Callable

from difference import Difference
from program import Program

Reproduce = Callable[[Program], Difference | None]


def remove_steps(best: Difference, reproduce: Reproduce, count: int) -> Difference:
    """Tries each run of `count` steps, from the end. Runs of up to three may start anywhere."""
    end = len(best.program) - 1
    while end >= count:
        if shorter := reproduce(best.program[: end - count] + best.program[end:]):
            best = shorter
        end = min(end - (count if shorter or count > 3 else 1), len(best.program) - 1)
    return best


def remove_arguments(best: Difference, reproduce: Reproduce) -> Difference:
    for index, step in enumerate(best.program):
        for name in step.arguments:
            if index < len(best.program):
                candidate = best.program.copy()
                candidate[index] = candidate[index].without(name)
                best = reproduce(candidate) or best
    return best


def reduce(best: Difference, reproduce: Reproduce) -> Difference:
    """Afterwards no argument, and no run of up to three steps, can be removed."""
    for count in (16, 8, 4):
        best = remove_steps(best, reproduce, count)
    while True:
        before = best
        for count in (1, 2, 3):
            best = remove_steps(best, reproduce, count)
        best = remove_arguments(best, reproduce)
        if best is before:
            return best
