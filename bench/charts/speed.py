"""Draws rates as bars: a row for each workload, and a column for each disk."""

from matplotlib.axes import Axes
from matplotlib.figure import Figure

from charts.saved_runs import LATENCY_UNIT, LOG_ENGINES, Results, Rounds, Row

ONCELOG_COLOR, PEER_COLOR, NOTE_COLOR = "#0969da", "#afb8c1", "#57606a"


def format_value(value: float) -> str:
    """Rounds to three significant digits."""
    return f"{float(f'{value:.3g}'):,.12g}"


def draw_label(axes: Axes, row: Row) -> None:
    axes.axis("off")
    axes.text(0, 0.8, row.title, va="center", weight="bold")
    axes.text(0, 0.5, row.detail, va="center")
    axes.text(0, 0.2, row.unit, va="center", color=NOTE_COLOR)


def draw_bars(axes: Axes, row: Row, engines: dict[str, Rounds]) -> None:
    """An engine without results is marked, never left out."""
    longest = max((rounds.high for rounds in engines.values()), default=1)
    for y, name in enumerate(row.engines):
        if name not in engines:
            axes.text(0.03, y, "not measured", va="center", color=NOTE_COLOR)
            continue
        own = engines[name]
        axes.barh(y, own.median / longest, color=ONCELOG_COLOR if name == "oncelog" else PEER_COLOR)
        axes.plot((own.low / longest, own.high / longest), (y, y), "k|-", lw=0.8, ms=4, mew=0.8)
        wins = all(own.low > other.high for other in engines.values() if other is not own)
        weight = "bold" if wins else "normal"
        axes.text(
            own.high / longest + 0.03, y, format_value(own.median), va="center", weight=weight
        )
    axes.set(xlim=(0, 1.4), ylim=(len(LOG_ENGINES) - 0.5, -0.5), xticks=[])
    axes.set_yticks(range(len(row.engines)), row.engines)
    axes.tick_params(length=0)
    axes.set_frame_on(False)


def draw_speed(disks: dict[str, Results]) -> Figure:
    rows = sorted(
        {row for results in disks.values() for row in results if row.unit != LATENCY_UNIT}
    )
    margin = 0.5  # inches, above and below the rows
    height = 0.72 * len(rows) + 2 * margin
    figure = Figure(figsize=(9, height))
    figure.subplots_adjust(
        left=0.02,
        right=0.99,
        bottom=margin / height,
        top=1 - margin / height,
        wspace=0.4,
        hspace=0.35,
    )
    grid = figure.subplots(
        len(rows), 1 + len(disks), squeeze=False, width_ratios=[1.1] + [1] * len(disks)
    )
    for row, (label, *panels) in zip(rows, grid, strict=True):
        draw_label(label, row)
        for panel, results in zip(panels, disks.values(), strict=True):
            draw_bars(panel, row, results.get(row, {}))
    for panel, title in zip(grid[0][1:], disks, strict=True):
        panel.set_title(title, loc="left", weight="bold", pad=10)
    note = (
        "Longer is better. A bar is the median of the rounds, and its line is their range. "
        "Each group of bars has its own scale.\n"
        "A figure is bold if its range is above all others in its group."
    )
    figure.text(0.02, 0.2 * margin / height, note, color=NOTE_COLOR)
    return figure
