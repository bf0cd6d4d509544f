# Removes everything that can contain a path from the output of `oncelog bench compare --json`.
del(.missing)
| .environment |= {version, date, kernel, CPU, "file system": (."file system" // "" | split(" ")[0])}
