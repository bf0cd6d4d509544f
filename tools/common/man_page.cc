// Writes the man(7) macros of one command.
#include "tools/common/man_page.h"

#include <algorithm>
#include <cctype>
#include <string_view>

#include "tools/common/text.h"
#include "tools/version.h"

namespace oncelog::tools {
namespace {

/// Escapes characters that roff would interpret or replace with typographic ones.
std::string roff(std::string_view plain) {
  std::string escaped;
  for (const char c : plain) {
    if (c == '.' && (escaped.empty() || escaped.back() == '\n')) escaped += "\\&";
    switch (c) {
      case '\\':
        escaped += "\\e";
        break;
      case '-':
        escaped += "\\-";
        break;
      case '\'':
        escaped += "\\(aq";
        break;
      case '`':
        escaped += "\\(ga";
        break;
      default:
        escaped += c;
    }
  }
  return escaped;
}

std::string man_synopsis(const CommandDescription& command) {
  std::string line = text("\\fB{}\\fR [\\fIOPTIONS\\fR]", roff(command.path));
  for (const OptionDescription& option : command.options) {
    if (option.positional.empty()) continue;
    line += text(" \\fI{}\\fR{}", roff(option.positional), option.repeatable ? "..." : "");
  }
  if (!command.commands.empty()) line += " [\\fICOMMAND\\fR]";
  return line;
}

std::string man_option(const OptionDescription& option) {
  std::string entry;
  if (!option.positional.empty()) entry = text("\\fI{}\\fR", roff(option.positional));
  for (const std::string& name : option.names)
    entry += text("{}\\fB{}\\fR", entry.empty() ? "" : ", ", roff(name));
  std::string value;
  for (const std::string& choice : option.choices)
    value.append(value.empty() ? "" : "|").append(choice);
  if (value.empty()) value = option.type;
  if (!option.names.empty() && !value.empty()) entry += text(" \\fI{}\\fR", roff(value));
  entry += text("\n{}\n", roff(option.help));
  if (!option.range.empty()) entry += text(".br\nRange: {}\n", roff(option.range));
  if (!option.default_value.empty())
    entry += text(".br\nDefault: {}\n", roff(option.default_value));
  return text(".TP\n{}", entry);
}

}  // namespace

std::string man_page_name(const CommandDescription& command) {
  std::string name = command.path;
  std::ranges::replace(name, ' ', '-');
  return name;
}

std::string man_page(const CommandDescription& command) {
  std::string title = man_page_name(command);
  for (char& c : title)
    c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  std::string page = text(".TH {} 1 \"\" \"oncelog {}\"\n.nh\n.ad l\n", roff(title), kVersion);
  page += text(".SH NAME\n{} \\- {}\n", roff(man_page_name(command)), roff(command.summary()));
  page += text(".SH SYNOPSIS\n{}\n", man_synopsis(command));
  page += text(".SH DESCRIPTION\n{}\n.SH OPTIONS\n", roff(command.help));
  for (const OptionDescription& option : command.options)
    page += man_option(option);
  if (!command.commands.empty()) page += ".SH COMMANDS\n";
  for (const CommandDescription& child : command.commands) {
    page += text(".TP\n.B {}\n{}\nSee\n.BR {} (1).\n", roff(child.name()), roff(child.summary()),
                 roff(man_page_name(child)));
  }
  page +=
      ".SH EXIT STATUS\n.TP\n0\nSuccess.\n.TP\n1\nCorrupt data or a failed check.\n"
      ".TP\n2\nUsage or I/O error.\n";
  page += text(".SH EXAMPLES\n.EX\n{}\n.EE\n.SH SEE ALSO\n", roff(command.example));
  if (command.path != command.name()) return page + ".BR oncelog (1)\n";
  return page + "The manual in\n.I share/doc/oncelog\nunder the installation prefix.\n";
}

}  // namespace oncelog::tools
