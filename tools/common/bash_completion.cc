// The completion script: generated tables, and a fixed function that reads them.
#include "tools/common/bash_completion.h"

#include <string_view>
#include <vector>

#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

constexpr std::string_view kCompletionStart = R"(# Generated from oncelog's command definitions.
_oncelog() {
  local -A commands options values
)";

// Bash splits --name=value into three words. An empty reply falls back to file names.
constexpr std::string_view kCompletionEnd = R"sh(
  local path=oncelog current=${COMP_WORDS[COMP_CWORD]} option='' word words
  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    if [[ -n $option ]]; then
      [[ $word == = ]] || option=
    elif [[ -n ${values["$path $word"]+set} ]]; then
      option=$word
    elif [[ -n ${commands["$path $word"]+set} ]]; then
      path+=" $word"
    fi
  done
  if [[ -n $option ]]; then
    words=${values["$path $option"]}
    current=${current#=}
  elif [[ $current == -* ]]; then
    words=${options[$path]}
  else
    words=${commands[$path]}
  fi
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
}
complete -o default -F _oncelog oncelog
)sh";

std::string completion_entry(std::string_view table, std::string_view key,
                             const std::vector<std::string>& words) {
  std::string list;
  for (const std::string& word : words)
    list.append(list.empty() ? "" : " ").append(word);
  return text("  {}['{}']='{}'\n", table, key, list);
}

std::string completion_tables(const CommandDescription& command) {
  std::string tables;
  std::vector<std::string> options;
  for (const OptionDescription& option : command.options) {
    for (const std::string& name : option.names) {
      options.push_back(name);
      if (option.type.empty()) continue;
      tables += completion_entry("values", text("{} {}", command.path, name), option.choices);
    }
  }
  tables += completion_entry("options", command.path, options);
  std::vector<std::string> children;
  for (const CommandDescription& child : command.commands) {
    children.push_back(child.name());
    tables += completion_tables(child);
  }
  return tables + completion_entry("commands", command.path, children);
}

}  // namespace

std::string bash_completion(const CommandDescription& program) {
  return text("{}{}{}", kCompletionStart, completion_tables(program), kCompletionEnd);
}

}  // namespace oncelog::tools
