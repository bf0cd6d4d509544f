"""Draws a program from a seed.

Each program has its own weights of calls, subset of arguments and usual values (swarm testing).
The generator guesses which objects are open, only so that most calls get past their first check.
"""

import functools
import random
from fnmatch import fnmatchcase

from calls import CALLS
from profiles import COMMON_ARGUMENTS, PROFILES
from program import Program, Step

STORE_OPENS = ("Backend.open", "Store.open")
CONSUMER_OPENS = ("Consumer.subscribe", "Consumer.open")
CLIENTS = ("Consumer.", "Producer.", "OffsetStore.", "Table.")
BEGINS = ("Producer.begin", "Producer.begin_with")
ENDS = ("Producer.commit", "Producer.abort", "Producer.complete")
SENDS = ("Producer.send", "Producer.send_to", "Producer.send_offsets", "Producer.prepare")
WRITES = (*SENDS, "Table.put", "Table.erase")


def first_match(globs: dict[str, float], name: str) -> float | None:
    return next((value for glob, value in globs.items() if fnmatchcase(name, glob)), None)


@functools.cache
def call_weight(profile: int, call: str) -> float:
    return first_match(PROFILES[profile].calls, call) or 0.02


@functools.cache
def argument_probability(profile: int, call: str, name: str) -> float | None:
    key = f"{call}:{name}"
    return first_match(PROFILES[profile].arguments, key) or first_match(COMMON_ARGUMENTS, key)


class Generator:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.profile = seed % len(PROFILES)
        self.rare_share = self.random.choice((0, 0.03, 0.1, 0.3))
        self.rare_probabilities: dict[str, float] = {}
        self.habit = self.random.choice((0, 0.7))
        self.favourites: dict[str, str] = {}
        self.observed_share = self.random.choice((0, 0.05, 0.4))
        self.program: Program = []
        self.last_opens: dict[str, dict[str, str]] = {}
        self.copies: list[str] = []
        self.restored: dict[str, str] = {}
        self.consumers: set[str] = set()
        self.producers: dict[str, str] = {}  # "idempotent", "idle" or "begun"
        self.tables: set[str] = set()
        self.is_full = False
        self.has_backend = False

    def draw_calls(self) -> list[str]:
        """Some input, and then either unrelated calls or short loops."""
        weights = [
            call_weight(self.profile, call) * self.random.choice((0.1, 1, 1, 3)) for call in CALLS
        ]
        calls = self.random.choices(("Log.append", "Producer.commit"), k=self.random.randint(0, 2))
        rounds_max = self.random.choice((1, 3))
        length = self.random.randint(4, 32)
        while len(calls) < length:
            body = self.random.choices(list(CALLS), weights, k=self.random.randint(1, 4))
            calls += body * self.random.randint(1, rounds_max)
        return calls

    def generate(self) -> Program:
        share = call_weight(self.profile, "Store.open") / call_weight(self.profile, "exit")
        self.start("Store.open" if self.chance(share) else "Backend.open")
        for call in self.draw_calls():
            if call in STORE_OPENS:
                self.restart(call)
            elif call == "exit":
                self.restart("Backend.open")
            else:
                if call.startswith(CLIENTS) and not self.has_backend and self.chance(0.7):
                    self.restart("Backend.open")
                self.add(self.draw(call))
            if self.chance(self.observed_share):
                self.add(Step("observe", {}))
            if self.is_full and self.chance(0.3):
                self.add(Step("free_disk", {}))
        self.add(Step("observe", {}))
        self.restart("Backend.open")
        self.add(Step("observe", {}))
        return self.program

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def probability(self, call: str, name: str) -> float:
        if usual := argument_probability(self.profile, call, name):
            return usual
        if name not in self.rare_probabilities:
            self.rare_probabilities[name] = 0.4 if self.chance(self.rare_share) else 0
        return self.rare_probabilities[name]

    def draw_value(self, values: str) -> str:
        value = self.random.choice(values.split())
        return self.favourites.setdefault(values, value) if self.chance(self.habit) else value

    def draw(self, call: str) -> Step:
        arguments = {
            name: self.draw_value(values)
            for name, values in CALLS[call].items()
            if self.chance(self.probability(call, name))
        }
        if "key" in CALLS[call]:
            arguments.setdefault("value", f"v{len(self.program)}")
        if call in ("Backend.back_up", "Log.checkpoint_to"):
            arguments["data_dir"] = f"/copy{len(self.copies)}"
            self.copies.append(arguments["data_dir"])
        return Step(call, arguments)

    def draw_open(self, call: str, **fixed: str) -> Step:
        """A program often opens an object with the same options as the last time."""
        if call not in self.last_opens or self.chance(0.5):
            self.last_opens[call] = self.draw(call).arguments
        return Step(call, self.last_opens[call] | fixed)

    def restart(self, open_call: str) -> None:
        if self.chance(0.5):
            self.add(Step("Backend.close", {}))
        self.add(Step("exit", {}))
        if self.chance(0.2):
            self.add(self.draw("wait"))
        if self.copies and self.chance(0.5):
            self.restored = {"data_dirs": self.copies[-1]}
        self.start(open_call)

    def start(self, open_call: str) -> None:
        self.add(self.draw_open(open_call, **self.restored))
        if self.rare_share > 0:
            self.add(Step(open_call, self.restored))  # skipped, unless the options were refused
        self.has_backend = open_call == "Backend.open"

    def add(self, step: Step) -> None:
        consumer = step.arguments.get("consumer", "0")
        producer = step.arguments.get("producer", "0")
        if "consumer" in CALLS[step.call] or "positions" in step.arguments:
            self.prepare_consumer(step, consumer)
        if step.arguments.get("offset") == "returned" and self.has_backend and self.chance(0.5):
            self.add(Step("Consumer.poll", {}))
        if step.call.startswith("Table."):
            self.prepare_table(step, producer)
        if step.call.startswith(("Producer.", "Table.")) or "producer" in step.arguments:
            self.prepare_producer(step, producer)
        if step.call.startswith("Store.open_log") and self.chance(0.8):
            self.add(Step("Log.close", {"partition": step.arguments.get("partition", "a-0")}))
        if step.call in ("fill_disk", "free_disk", "exit"):
            self.is_full = step.call == "fill_disk"
        if step.call == "Backend.close":
            self.has_backend = False
        if step.call == "exit":
            self.consumers.clear()
            self.producers.clear()
            self.tables.clear()
        self.program.append(step)
        if step.call == "Table.open":
            self.program.append(Step("Table.for_each", {"producer": producer}))

    def prepare_consumer(self, step: Step, slot: str) -> None:
        if step.call in CONSUMER_OPENS:
            self.consumers.add(slot)
        elif step.call == "Consumer.destroy":
            self.consumers.discard(slot)
        elif slot not in self.consumers:
            self.add(self.draw_open(CONSUMER_OPENS[self.chance(0.3)], consumer=slot))

    def prepare_table(self, step: Step, slot: str) -> None:
        if step.call == "Table.open":
            if self.producers.get(slot) == "begun" and self.chance(0.9):
                self.add(Step("Producer.commit", {"producer": slot}))
            self.tables.add(slot)
        elif step.call == "Table.destroy":
            self.tables.discard(slot)
        elif slot not in self.tables:
            self.add(self.draw_open("Table.open", producer=slot))

    def prepare_producer(self, step: Step, slot: str) -> None:
        if step.call == "Producer.open":
            self.producers[slot] = "idle" if "transactional_id" in step.arguments else "idempotent"
            return
        if slot not in self.producers:
            self.add(self.draw_open("Producer.open", producer=slot))
        state = self.producers[slot]
        if step.call == "Producer.destroy":
            del self.producers[slot]
        elif state == "idle" and step.call in WRITES and self.chance(0.95):
            self.add(Step("Producer.begin", {"producer": slot}))
        elif state == "idle" and step.call in ENDS and self.chance(0.85):
            send = self.draw("Producer.send")
            self.add(Step(send.call, send.arguments | {"producer": slot}))
            self.producers[slot] = "idle"
        elif state == "idle" and step.call in BEGINS:
            self.producers[slot] = "begun"
        elif state == "begun" and step.call in ENDS:
            self.producers[slot] = "idle"


def generate(seed: int) -> Program:
    return Generator(seed).generate()
