"""Tests the cache of installed releases in .ci/releases.sh, with a build that compiles nothing."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

SCRIPT = """
    set -euo pipefail
    source "$0"
    use_toolchain() { :; }
    build_commit() { mkdir -p "$2"; echo building; "$OUTCOME"; echo built; }
    install_release "$1"
"""


class CacheTest(unittest.TestCase):
    def setUp(self) -> None:
        self.clone = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.cache = str(self.clone / "cache")
        # A git hook's variables would redirect the commands to its repository.
        self.environment = {
            name: os.environ[name] for name in ("PATH", "CXX") if name in os.environ
        }
        git = "git init -q && git -c user.name=t -c user.email=t commit -q --allow-empty -m t"
        subprocess.run(git, shell=True, check=True, cwd=self.clone, env=self.environment)

    def install(self, commit: str = "HEAD", outcome: str = "true") -> str:
        releases = Path(__file__).resolve().parents[2] / ".ci/releases.sh"
        environment = self.environment | {"ONCELOG_CACHE": self.cache, "OUTCOME": outcome}
        command = ["bash", "-c", SCRIPT, str(releases), commit]
        done = subprocess.run(
            command, cwd=self.clone, env=environment, capture_output=True, text=True
        )
        return f"{done.stdout}{done.stderr}status {done.returncode}"

    def test_a_release_is_built_once(self) -> None:
        self.assertEqual(["building" in self.install() for _ in range(2)], [True, False])
        self.assertIn(f"installed in {self.cache}/releases/", self.install())

    def test_an_unfinished_build_is_repeated(self) -> None:
        self.assertEqual(self.install(outcome="false"), "building\nstatus 1")
        self.assertIn("built", self.install())

    def test_the_build_folder_replaces_an_unusable_cache(self) -> None:
        for cache in ("", "/dev/null/cache"):
            self.cache = cache
            self.assertIn(f"installed in {self.clone}/build/releases/", self.install())

    def test_a_missing_commit_is_reported(self) -> None:
        self.assertRegex(self.install(commit="0badc0de"), "lacks the commit 0badc0de.*\nstatus 1")
