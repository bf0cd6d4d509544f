"""Draws bars: a section for each kind of peer, a panel for each row, and a group for each disk."""

import math

from matplotlib.axes import Axes
from matplotlib.figure import Figure

from charts.saved_runs import (
    BROKER_SECTION,
    JOB_SECTION,
    LOG_SECTION,
    RESTART_UNIT,
    Results,
    Rounds,
    Row,
    all_rounds,
    releases_of,
)

ONCELOG_COLOR, PEER_COLOR, NOTE_COLOR = "#0969da", "#afb8c1", "#57606a"
SECTIONS = {
    BROKER_SECTION: "A broker: oncelog serve, default Kafka, and Kafka with flush.messages=1",
    JOB_SECTION: "A job: the library and SQLite",
    LOG_SECTION: "Many logs: the library, RocksDB and raft-engine",
}
LABELS = {"Kafka": "default Kafka", "Kafka, flush.messages=1": "flushing Kafka"}
PANELS_ACROSS_MAX = 3
WIDTH_INCHES = 10.5
LINE_INCHES = 0.165
HEADING_LINES, NOTE_LINES = 2, 4
# Positions across a panel, whose width is 1.
BAR_START, BAR_END_MAX = 0.31, 0.79

Groups = dict[str, dict[str, Rounds]]  # by the title of the group, and then by engine
Panel = tuple[Row, Groups]


def format_value(value: float) -> str:
    """Rounds to three significant digits."""
    return f"{float(f'{value:.3g}'):,.12g}"


def is_best(row: Row, own: Rounds, engines: dict[str, Rounds]) -> bool:
    others = [other for other in engines.values() if other is not own]
    if row.unit == RESTART_UNIT:
        return all(own.high < other.low for other in others)
    return all(own.low > other.high for other in others)


def draw_bars(axes: Axes, row: Row, engines: dict[str, Rounds], top: float, scale: float) -> None:
    """An engine without results is marked, never left out."""
    for number, name in enumerate(row.engines):
        y = top + number
        axes.text(BAR_START - 0.015, y, LABELS.get(name, name), ha="right", va="center", size=8)
        if name not in engines:
            axes.text(BAR_START, y, "not measured", va="center", color=NOTE_COLOR)
            continue
        own = engines[name]
        color = ONCELOG_COLOR if name == "oncelog" else PEER_COLOR
        axes.barh(y, own.median * scale, left=BAR_START, color=color)
        low, high = (BAR_START + value * scale for value in (own.low, own.high))
        axes.plot((low, high), (y, y), "k|-", lw=0.8, ms=4, mew=0.8)
        weight = "bold" if is_best(row, own, engines) else "normal"
        axes.text(high + 0.015, y, format_value(own.median), va="center", weight=weight)


def lines_of(row: Row, groups: Groups) -> float:
    """The height of a panel: its two titles, its groups with theirs, and a margin."""
    return 2.2 + len(groups) * (1.2 + len(row.engines)) + 0.7


def draw_panel(axes: Axes, row: Row, groups: Groups) -> None:
    axes.set(xlim=(0, 1), ylim=(lines_of(row, groups) - 0.5, -0.5))
    axes.axis("off")
    unit = f"{row.unit}; shorter is better" if row.unit == RESTART_UNIT else row.unit
    axes.text(0, 0, f"{row.title}, in {unit}", va="center", weight="bold", size=8.5)
    axes.text(0, 1, row.detail, va="center", size=8.5)
    longest = max(rounds.high for engines in groups.values() for rounds in engines.values())
    for number, (title, engines) in enumerate(groups.items()):
        top = 2.2 + number * (1.2 + len(row.engines))
        axes.text(0, top, title, va="center", color=NOTE_COLOR, size=8)
        draw_bars(axes, row, engines, top + 1, (BAR_END_MAX - BAR_START) / longest)


def groups_of(row: Row, disks: dict[str, Results], names_releases: bool) -> Groups:
    groups = {}
    for disk, results in disks.items():
        if row not in results:
            continue
        title = [disk, *(releases_of([{row: results[row]}]) if names_releases else [])]
        if not all(rounds.is_steady for rounds in results[row].values()):
            title.append("Kafka not steady")
        groups[", ".join(title)] = results[row]
    return groups


def split_evenly(panels: list[Panel]) -> list[list[Panel]]:
    """Splits a section into as few bands as its panels fit in."""
    across = math.ceil(len(panels) / math.ceil(len(panels) / PANELS_ACROSS_MAX))
    return [panels[first : first + across] for first in range(0, len(panels), across)]


def note_on(disks: dict[str, Results]) -> str:
    machines = {f"{rounds.release} on {rounds.cpu}" for rounds in all_rounds(disks.values())}
    return (
        "Longer is better, except for a restart. A bar is the median of the rounds, and its line "
        "is their range. Each panel has its own scale.\n"
        "A figure is bold if its range is better than all others on that disk. "
        "Only default Kafka acknowledges data before it is flushed.\n"
        f"Measured with {'; '.join(sorted(machines))}."
    )


def draw_speed(all_disks: dict[str, Results]) -> Figure:
    disks = {
        disk: {row: engines for row, engines in results.items() if row.position[0] in SECTIONS}
        for disk, results in all_disks.items()
    }
    names_releases = len(releases_of(disks.values())) > 1
    sections: dict[str, list[Panel]] = {}
    for row in sorted({row for results in disks.values() for row in results}):
        panel = (row, groups_of(row, disks, names_releases))
        sections.setdefault(SECTIONS[int(row.position[0])], []).append(panel)

    # Heights and positions count lines of text from the top.
    headings: dict[str, float] = {}
    placed: list[tuple[Panel, int, float]] = []
    top = 0.5
    for heading, panels in sections.items():
        headings[heading] = top
        top += HEADING_LINES
        for band in split_evenly(panels):
            placed += [(panel, column, top) for column, panel in enumerate(band)]
            top += max(lines_of(*panel) for panel in band)
    lines = top + NOTE_LINES

    figure = Figure(figsize=(WIDTH_INCHES, lines * LINE_INCHES))
    for heading, top in headings.items():
        figure.text(0.015, 1 - top / lines, heading, va="top", weight="bold", size=11)
    width = 0.98 / PANELS_ACROSS_MAX
    for panel, column, top in placed:
        height = lines_of(*panel) / lines
        box = (0.015 + column * width, 1 - top / lines - height, width, height)
        draw_panel(figure.add_axes(box), *panel)
    figure.text(0.015, 0.7 / lines, note_on(disks), color=NOTE_COLOR)
    return figure
