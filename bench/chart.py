#!/usr/bin/python3 -B
"""Draws the charts of speed and latency from saved benchmark output. Needs python3-matplotlib.

It reads RESULTS/fast-disk/*.jsonl and RESULTS/cloud-volume/*.jsonl, which bench/measure.sh saves.
"""

import argparse
import sys
from pathlib import Path

try:
    import matplotlib.style
    from charts.latency import draw_latency
    from charts.saved_runs import InputError, read_disk
    from charts.speed import draw_speed
except ImportError as error:
    sys.exit(f"chart.py: {error}; install python3-matplotlib")

PROJECT = Path(__file__).resolve().parent.parent
DISKS = {"fast-disk": "Fast disk", "cloud-volume": "Simulated cloud volume"}
STYLE = {
    "font.size": 9,
    "figure.facecolor": "white",  # Opaque, because no text color suits light and dark pages.
    "svg.hashsalt": "oncelog",  # Element ids are random without it.
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "--results", type=Path, default=PROJECT / "bench/results", help="default: bench/results"
    )
    parser.add_argument("--latency", action="store_true", help="draw the latency percentiles")
    parser.add_argument("--output", type=Path, help="default: docs/speed.svg or docs/latency.svg")
    arguments = parser.parse_args()
    name, draw = ("latency", draw_latency) if arguments.latency else ("speed", draw_speed)
    output = arguments.output or PROJECT / f"docs/{name}.svg"
    if output.suffix != ".svg":
        parser.error(f"--output {output}: expected a name that ends in .svg")
    try:
        disks = {title: read_disk(arguments.results / disk) for disk, title in DISKS.items()}
        with matplotlib.style.context(["default", STYLE]):
            draw(disks).savefig(output, metadata={"Date": None, "Creator": None})
    except (InputError, OSError) as error:
        sys.exit(f"chart.py: {error}")


if __name__ == "__main__":
    main()
