// The declared commands and options as plain values, for generating documentation.
#pragma once

#include <string>
#include <vector>

namespace oncelog::tools {

struct OptionDescription {
  std::string positional;          ///< "DIR"; empty if it can only be named
  std::vector<std::string> names;  ///< "-o", "--output"
  std::string type;                ///< "INT"; empty for a flag
  std::string range;               ///< "1..64"; can be empty
  std::vector<std::string> choices;
  std::string default_value;
  std::string help;
  bool repeatable = false;
};

struct CommandDescription {
  std::string path;  ///< "oncelog bench disk"
  std::string help;  ///< the first line is the summary
  std::string example;
  std::vector<OptionDescription> options;
  std::vector<CommandDescription> commands;

  std::string name() const { return path.substr(path.rfind(' ') + 1); }
  std::string summary() const { return help.substr(0, help.find('\n')); }
};

}  // namespace oncelog::tools
