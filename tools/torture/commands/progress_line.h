// The progress of a torture mode.
#pragma once

#include <string_view>

namespace oncelog::tools {

/// Shows progress in one line on stderr, if that is a terminal.
class ProgressLine {
 public:
  ProgressLine();
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;
  ~ProgressLine();
  void show(std::string_view line);

 private:
  bool on_terminal_;
  bool shown_ = false;
};

}  // namespace oncelog::tools
