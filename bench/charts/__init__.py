"""The parts of bench/chart.py."""
