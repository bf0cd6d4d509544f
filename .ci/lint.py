#!/usr/bin/env python3
"""Runs clang-tidy on whole files, including tests, except for those in .ci/lint-baseline.

With `--base`, it checks only the files that changed since that commit, in later commits or in the
working tree. A file does not count if it was only moved, or if only its includes or comments changed.
A change of a header or of the rules can also cause a finding in another file, which a run without
`--base` finds.

Most of clang-tidy's time goes to the standard headers, so related sources are concatenated and
checked together. Unlike #include, concatenation keeps the checks that look only at the main file.
"""

import argparse
import functools
import hashlib
import itertools
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections import defaultdict, namedtuple
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
BASELINE = ROOT / ".ci/lint-baseline"
EXEMPTIONS_MAX = 250  # only files that predate the check are exempt
SOURCES = ("*.cc", "*.h")
GROUP_FILES_MAX = 90
# These define the functions of another source: if a library is absent, or for a smaller program.
STAND_IN = ("_missing.cc", "/demo_main.cc")
# Padding is deliberate: members are aligned to cache lines, and the order of public ones is fixed.
# The leak check loses track of a moved std::function; LeakSanitizer covers leaks.
ANALYZER_CHECKS = (
    "-*,clang-analyzer-*,-clang-analyzer-optin.performance.Padding,"
    "-clang-analyzer-cplusplus.NewDeleteLeaks"
)
# A tenth of the default budget per function, which would take hours.
ANALYZER_FLAGS = ("-Xclang", "-analyzer-config", "-Xclang", "max-nodes=22500")
# String literals are matched too, so that a `//` inside one is not taken for a comment.
COMMENT = re.compile(r'"(?:\\.|[^"\\\n])*"|//.*')
DIAGNOSTIC = re.compile(r"^(?:(.+?):(\d+):\d+: )?(?:warning|error): (.*) \[([\w.,-]+)\]$", re.M)

Finding = namedtuple("Finding", "path line message check")
Failure = namedtuple("Failure", "path output")
Command = namedtuple("Command", "target flags")


def git(*arguments, check=True):
    """Returns git's output. The clone may belong to another user."""
    command = ["git", "-c", "safe.directory=*", *arguments]
    done = subprocess.run(command, capture_output=True, text=True, errors="replace", check=False)
    if check and done.returncode != 0:
        sys.exit(f"git {' '.join(arguments)}: {done.stderr}")
    return done.stdout.strip() if done.returncode == 0 else ""


def read_pairs(path: Path) -> set[tuple[str, ...]]:
    rows = path.read_text().splitlines() if path.exists() else []
    return {tuple(row.split()) for row in rows if row and row[0] != "#"}


def substance(blob: str) -> list[str]:
    """A file's words, without what moving other files changes: includes and comments."""
    text = re.sub(r"^#include .*", "", git("cat-file", "blob", blob, check=False), flags=re.M)
    code = COMMENT.sub(lambda found: "" if found[0].startswith("//") else found[0], text)
    return code.split() + re.findall(r"NOLINT\S*", text)


def changed_since(base: str) -> set[str]:
    """The current paths of the files whose code differs between `base` and the working tree."""
    changed = set(git("ls-files", "--others", "--exclude-standard").splitlines())
    rows = git("diff", base, "--raw", "--no-abbrev", "--find-renames", "-l0", "--", *SOURCES)
    for row in rows.splitlines():
        fields, *paths = row.split("\t")
        *_, old, new, status = fields.split()
        # For a file with unstaged changes, git gives no hash, or one that it has not stored.
        is_comparable = status[0] in "MR" and new.strip("0")
        if not (is_comparable and (old == new or substance(old) == substance(new))):
            changed.add(paths[-1])
    return changed


class CleanResults:
    """Remembers the groups that had no finding, as empty files named by a hash of their inputs."""

    def __init__(self, folder: Path | None, exempt: set[tuple[str, ...]]) -> None:
        self.folder = folder
        self.exempt = exempt
        version = subprocess.run(["clang-tidy-22", "--version"], capture_output=True, check=True).stdout
        rules = [*git("ls-files", "--", "*.clang-tidy").splitlines(), BASELINE, __file__]
        self.rules = version.split(b"Host CPU")[0] + b"".join(map(file_hash, rules))

    def entry(self, source: Path, name: str, flags: list[str], checks: str) -> Path | None:
        """The file that stands for this run, or None if the run's inputs cannot be listed."""
        if self.folder is None:
            return None
        command = ["clang++-22", "-M", "-w", *flags, source]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            return None
        headers = shlex.split(done.stdout.replace("\\\n", " "))[2:]
        # Checkouts in different folders share their results.
        text = "\0".join([name, source.read_text(), checks, *flags, *headers]).replace(str(ROOT), "")
        inputs = self.rules + text.encode() + b"".join(map(file_hash, headers))
        return self.folder / hashlib.sha256(inputs).hexdigest()

    def is_clean(self, findings: list[Finding]) -> bool:
        return all({(f.path, "*"), (f.path, f.check)} & self.exempt for f in findings)


@functools.cache
def file_hash(path: str | Path) -> bytes:
    return hashlib.sha256((ROOT / path).read_bytes()).digest()


def read_commands(build):
    """Maps each compiled source to its first target and the flags that affect parsing."""
    commands = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        words = shlex.split(entry["command"])
        output = words.index("-o")
        # A group can have sources with and without exceptions.
        ignored = ("-W", "-fno-exceptions")
        flags = tuple(word for word in words[1:output] if not word.startswith(ignored))
        target = words[output + 1].split(".dir/")[0]
        commands.setdefault(os.path.relpath(entry["file"]), Command(target, flags))
    return commands


def shared_prefix_length(one: str, other: str) -> int:
    return sum(itertools.takewhile(bool, map(str.__eq__, one, other)))


def make_groups(selected, files, commands):
    """Returns (flags, paths) pairs that together cover every selected file."""
    by_include_name = {path.split("/include/")[-1]: path for path in files}

    @functools.cache
    def includes(path):
        names = re.findall(r'^#include ["<](.*?)[">]', Path(path).read_text(), re.M)
        return {by_include_name[name] for name in names if name in by_include_name}

    groups = defaultdict(list)
    covered = set()

    def cover(path):
        if path not in covered:
            covered.add(path)
            for header in includes(path):
                cover(header)

    # Sources come first: a header needs an entry only if no selected source includes it.
    for path in sorted(selected, key=lambda name: (name.endswith(".h"), name)):
        if path in covered:
            continue
        nearest = max(commands, key=functools.partial(shared_prefix_length, path))
        folder = "tests" if path.startswith("tests/") else os.path.dirname(path)
        groups[commands[nearest], path if path.endswith(STAND_IN) else folder].append(path)
        cover(path)
    return merge_groups((command.flags, paths) for (command, _), paths in groups.items())


def local_names(paths):
    """Approximates the names declared in unnamed namespaces. A miss costs only a repeated run."""
    text = "".join(Path(path).read_text() for path in paths)
    blocks = "".join(re.findall(r"^namespace \{$(.*?)^\}  // namespace$", text, re.M | re.S))
    return set(re.findall(r"^(?!namespace|using)\w.*?\b(\w+)(?:\(| =| ?\{| :| final)", blocks, re.M))


def merge_groups(groups):
    """Joins groups of one layer unless their file-local names collide."""
    layers = defaultdict(list)
    for flags, paths in groups:
        # Test programs define conflicting helpers, and benchmarks define main().
        top = re.match(r"(storage|recovery|txn|tools/(?:broker|bench|torture)|tools)/", paths[0])
        layer = layers[top[1] if top and not paths[0].endswith(STAND_IN) else paths[0]]
        for other_flags, other_paths in layer:
            fits = len(paths) + len(other_paths) <= GROUP_FILES_MAX
            if fits and local_names(paths).isdisjoint(local_names(other_paths)):
                other_flags.extend(flags)
                other_paths.extend(paths)
                break
        else:
            layer.append((list(flags), paths))
    return [group for layer in layers.values() for group in layer]


def concatenate(paths):
    """Returns the text of a group and the (path, line) that each of its lines came from."""
    text, origins, included = [], [], set()
    for path in paths:
        is_header = path.endswith(".h")
        lines = [f'#include "{ROOT / path}"'] if is_header else Path(path).read_text().split("\n")
        for number, line in enumerate(lines, 1):
            # An include that an earlier file had would be reported as a duplicate.
            text.append("" if line.split("//")[0].strip() in included else line)
            origins.append((path, number))
        included |= {line.split("//")[0].strip() for line in lines if line.startswith("#include")}
    return "\n".join(text) + "\n", origins


def check_group(flags, paths, checks, scratch, clean):
    """Returns the findings in a group, and the output of runs that could not check their file."""
    text, origins = concatenate(paths)
    source = scratch / (paths[0] + ".group.cc")
    source.parent.mkdir(parents=True, exist_ok=True)
    source.write_text(text)
    options = ["--quiet", f"--checks={checks}", "--warnings-as-errors=-*", "--header-filter=.*"]
    # The install tests have no compile command, and borrow one that lacks this folder.
    all_flags = [*flags, f"-I{ROOT}/storage/s3/include"]
    entry = clean.entry(source, " ".join(paths), all_flags, checks)
    if entry and entry.exists():
        return [], []
    command = ["clang-tidy-22", *options, source, "--", *all_flags]
    if checks == ANALYZER_CHECKS:
        command += ANALYZER_FLAGS
    done = subprocess.run(command, capture_output=True, text=True, errors="replace", check=False)
    # clang-tidy reports an invalid configuration only on stderr and continues with its defaults.
    if done.returncode != 0 or "Error parsing" in done.stderr:
        if len(paths) == 1:
            return [], [Failure(paths[0], done.stdout + done.stderr)]
        # File-local names may collide in a group.
        error = re.search(r"error: (.*)|$", done.stdout)[1]
        print(f"splitting the group of {paths[0]}, which does not compile: {error}", flush=True)
        middle = len(paths) // 2
        left = check_group(flags, paths[:middle], checks, scratch, clean)
        right = check_group(flags, paths[middle:], checks, scratch, clean)
        findings, failures = left[0] + right[0], left[1] + right[1]
    else:
        findings, failures = read_findings(done.stdout, source, origins, paths), []
    if entry and not failures and clean.is_clean(findings):
        entry.touch()
    return findings, failures


def read_findings(
    output: str, source: Path, origins: list[tuple[str, int]], paths: list[str]
) -> list[Finding]:
    findings = []
    for file, line, message, check in DIAGNOSTIC.findall(output):
        if file == str(source):
            findings.append(Finding(*origins[int(line) - 1], message, check))
        else:
            path = os.path.relpath(file) if file else paths[0]
            findings.append(Finding(path, int(line or 1), message, check))
    return findings


def check_groups(groups, checks, jobs, clean):
    findings, failures = set(), []
    with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor(jobs) as pool:
        scratch = Path(folder)
        for config in git("ls-files", "--", "*.clang-tidy").splitlines():
            (scratch / config).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(config, scratch / config)
        largest_first = sorted(groups, key=lambda group: -len(group[1]))
        results = pool.map(lambda group: check_group(*group, checks, scratch, clean), largest_first)
        for found, failed in results:
            findings.update(found)
            failures += failed
    return findings, failures


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("prefixes", nargs="*", help="check only paths that start with these")
    parser.add_argument("--build", default="build/lint", help="folder of compile_commands.json")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)))
    parser.add_argument("--base", help="check only the files that changed since this commit")
    parser.add_argument("--cache", type=Path, help="an existing folder that keeps clean results")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--analyzer", action="store_true", help="run clang-analyzer-*, not on tests")
    mode.add_argument("--list", action="store_true", help="print the groups without checking them")
    return parser.parse_args()


def main():
    arguments = parse_arguments()
    os.chdir(ROOT)
    files = git("ls-files", "--cached", "--others", "--exclude-standard", "--", *SOURCES)
    files = set(filter(os.path.exists, files.splitlines()))
    exempt = read_pairs(BASELINE)
    if missing := sorted(path for path, _ in exempt if path not in files):
        sys.exit(f"{BASELINE}: remove the entries of {', '.join(missing)}")
    if len(exempt) > EXEMPTIONS_MAX:
        sys.exit(f"{BASELINE}: {len(exempt)} entries, limit {EXEMPTIONS_MAX}; fix the new findings")
    checked = {path for path in files if (path, "*") not in exempt}
    if arguments.analyzer:  # each assertion of a test multiplies its paths
        checked = {path for path in checked if not path.startswith("tests/")}
    due = checked & changed_since(arguments.base) if arguments.base else checked
    selected = {path for path in due if path.startswith(tuple(arguments.prefixes) or "")}

    groups = make_groups(selected, files, read_commands(Path(arguments.build)))
    print(f"clang-tidy: {len(selected)} of {len(checked)} files in {len(groups)} groups", flush=True)
    if arguments.list:
        print("\n".join(" ".join(paths) for _, paths in groups))
        return 0

    checks = ANALYZER_CHECKS if arguments.analyzer else "-clang-analyzer-*"
    clean = CleanResults(arguments.cache, exempt)
    findings, failures = check_groups(groups, checks, arguments.jobs, clean)
    findings = {f for f in findings if f.path in selected and (f.path, f.check) not in exempt}
    for failure in failures:
        print(f"{failure.path}: clang-tidy failed\n{failure.output}")
    for f in sorted(findings):
        print(f"{f.path}:{f.line}: error: {f.message} [{f.check}]")
    print(f"clang-tidy: {len(findings)} findings; {len(failures)} files could not be checked")
    return 1 if findings or failures else 0


if __name__ == "__main__":
    sys.exit(main())
