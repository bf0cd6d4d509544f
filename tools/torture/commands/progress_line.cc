// Rewrites one line of the terminal.
#include "tools/torture/commands/progress_line.h"

#include <unistd.h>

#include <cstdio>

namespace oncelog::tools {

ProgressLine::ProgressLine() : on_terminal_(::isatty(STDERR_FILENO) == 1) {}

ProgressLine::~ProgressLine() {
  if (shown_) std::fputs("\r\x1b[K", stderr);
}

void ProgressLine::show(std::string_view line) {
  if (!on_terminal_) return;
  shown_ = true;
  std::fprintf(stderr, "\r\x1b[K%.*s", static_cast<int>(line.size()), line.data());
}

}  // namespace oncelog::tools
