"""Runs seeded programs on two releases, and fails if they differ in an undeclared way."""

import argparse
import sys
from collections import Counter
from contextlib import closing
from pathlib import Path

from comparison import CURRENT_SCHEDULE, Comparison, Remembered
from difference import Difference
from generator import generate
from intended import RULES
from program import Program, parse_program
from release import Driver, Run
from rules import Rule, rule_for


class Tally:
    """Judges differences, counts them by kind, and prints examples."""

    def __init__(self, rules: list[Rule], examples_max: int, shows_all: bool) -> None:
        self.rules = rules
        self.examples_max = examples_max
        self.shows_all = shows_all
        self.counts: Counter[str] = Counter()
        self.has_failed = False

    def add(self, where: str, comparison: Comparison, found: Difference) -> None:
        if self.counts[f"UNDECLARED: {found.kind}"] >= self.examples_max:
            self.counts[f"not examined: {found.kind}"] += 1
            return
        for cause in comparison.causes(comparison.reduced(found)):
            if rule := rule_for(cause, self.rules):
                self.record(where, f'declared by "{rule.changelog}"', cause, self.shows_all)
            elif comparison.is_race(found):
                self.record(where, "varies within the previous release", cause, self.shows_all)
            else:
                self.has_failed = True
                self.record(where, "UNDECLARED", cause, True)

    def record(self, where: str, verdict: str, reduced: Difference, is_shown: bool) -> None:
        title = f"{verdict}: {reduced.kind}"
        self.counts[title] += 1
        if is_shown and self.counts[title] <= self.examples_max:
            print(f"{where}: {title}\n{reduced}\n", flush=True)


def seed_range(text: str) -> range:
    first, _, last = text.partition("..")
    seeds = range(int(first), int(last or first) + 1)
    if not seeds:
        raise ValueError(text)
    return seeds


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def parse_options(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./test previous [OLD [NEW]]", description=__doc__)
    add = parser.add_argument
    add("--drivers", nargs=2, required=True, help=argparse.SUPPRESS)
    add("--seeds", type=seed_range, default="1..1200", help="N or N..M (default %(default)s)")
    add("--program", type=Path, help="run the steps in this file instead")
    add("--keep-going", action="store_true", help="continue after an undeclared difference")
    add("--examples", type=positive, default=1, help="programs to print for each kind")
    add("--only", default="", metavar="REGEX", help="compare only these kinds of differences")
    add("--no-rules", action="store_true", help="treat intended differences as undeclared")
    add("--show-accepted", action="store_true", help="print accepted differences too")
    add("--trace", action="store_true", help="print each step, and its results on the new release")
    return parser.parse_args(arguments)


def print_trace(program: Program, run: Run) -> None:
    for step, line in zip(program, run(program, CURRENT_SCHEDULE), strict=False):
        print(step, *filter(None, line.split("\t")), sep="\n    ")


def compare_programs(options: argparse.Namespace, previous: Run, current: Run) -> bool:
    tally = Tally([] if options.no_rules else RULES, options.examples, options.show_accepted)
    programs = ((f"seed {seed}", generate(seed)) for seed in options.seeds)
    if options.program:
        programs = ((str(path), parse_program(path.read_text())) for path in [options.program])
    count = 0
    for name, program in programs:
        if not program:
            sys.exit(f"{name} has no steps")
        count += 1
        if options.trace:
            print_trace(program, current)
        comparison = Comparison(Remembered(previous), Remembered(current), options.only)
        for found in comparison.differences(program):
            tally.add(name, comparison, found)
        if tally.has_failed and not options.keep_going:
            break
    for title, times in sorted(tally.counts.items()):
        print(f"{times:6} {title}")
    verdict = "FAILED" if tally.has_failed else "no undeclared difference"
    print(f"{count} programs: {verdict}")
    return not tally.has_failed


def main(arguments: list[str]) -> int:
    options = parse_options(arguments)
    with (
        closing(Driver([options.drivers[0]])) as previous,
        closing(Driver([options.drivers[1]])) as current,
    ):
        return 0 if compare_programs(options, previous, current) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
