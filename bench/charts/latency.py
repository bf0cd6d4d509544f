"""Draws the percentiles of append latency: a panel for each disk and load."""

from matplotlib.axes import Axes
from matplotlib.figure import Figure

from charts.saved_runs import LATENCY_UNIT, RATE_ENGINES, InputError, Results, releases_of
from charts.speed import NOTE_COLOR, ONCELOG_COLOR

COLORS = (ONCELOG_COLOR, "#24292f", "#bc4c00", "#8250df")
MARKERS = "os^D"


def draw_percentiles(axes: Axes, results: Results) -> None:
    rows = sorted(results)
    for number, name in enumerate(RATE_ENGINES):
        if name not in results[rows[0]]:
            axes.plot([], [], " ", label=f"{name}: not measured")
            continue
        rounds = [results[row][name] for row in rows]
        shift = 0.06 * (number - (len(RATE_ENGINES) - 1) / 2)  # keeps the ranges apart
        axes.errorbar(
            [x + shift for x in range(len(rows))],
            [each.median for each in rounds],
            [
                [each.median - each.low for each in rounds],
                [each.high - each.median for each in rounds],
            ],
            label=name,
            color=COLORS[number],
            marker=MARKERS[number],
            markersize=4,
            elinewidth=0.8,
            capsize=2,
        )
    axes.set(yscale="log", ylabel=f"Latency in {LATENCY_UNIT}")
    axes.set_xticks(range(len(rows)), [row.title for row in rows])
    axes.yaxis.set_major_formatter("{x:g}")
    axes.grid(axis="y", which="both", color="#eaeef2")
    axes.spines[["top", "right"]].set_visible(False)
    axes.legend(frameon=False, loc="best")


def draw_latency(disks: dict[str, Results]) -> Figure:
    loads: dict[str, Results] = {}
    for disk, results in disks.items():
        for row in sorted(row for row in results if row.unit == LATENCY_UNIT):
            loads.setdefault(f"{disk}\n{row.detail}", {})[row] = results[row]
    if not loads:
        raise InputError("no saved run has --rate; see bench/README.md")
    figure = Figure(figsize=(4.5 * len(loads), 3.8))
    figure.subplots_adjust(left=0.08, right=0.98, bottom=0.17, top=0.86, wspace=0.12)
    panels = figure.subplots(1, len(loads), squeeze=False, sharey=True)[0]
    for panel, (title, results) in zip(panels, loads.items(), strict=True):
        draw_percentiles(panel, results)
        if len(releases_of(loads.values())) > 1:
            title = title.replace("\n", f", {', '.join(releases_of([results]))}\n")
        panel.set_title(title, loc="left", fontsize=9, weight="bold")
        panel.label_outer()
    note = "Lower is better. A point is the median of the rounds, and its line is their range."
    figure.text(0.02, 0.03, note, color=NOTE_COLOR)
    return figure
