// Command line parsing on top of CLI11.
#include "tools/common/cli.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <map>
#include <new>
#include <optional>
#include <utility>

#include <CLI/CLI.hpp>

#include "storage/base/message_text.h"
#include "tools/common/command_description.h"
#include "tools/common/links.h"
#include "tools/common/terminal.h"
#include "tools/version.h"

namespace oncelog::tools {

/// Scripts search for this heading. It is always set explicitly, because CLI11 would give a
/// sub-command the heading of its parent.
constexpr std::string_view kFirstHeading = "Subcommands";

struct Command::Impl {
  CLI::App* app = nullptr;
  std::function<int()> action;
  std::string heading{kFirstHeading};  // of the next sub-command
  std::vector<std::shared_ptr<Impl>> commands;
};

struct Cli::Impl {
  CLI::App app{"Reads, writes, checks and explains Apache Kafka partition log directories."};
  std::vector<std::shared_ptr<Command::Impl>> commands;
  std::string heading{kFirstHeading};              // of the next command
  std::map<std::string, std::string> unavailable;  // error messages by command
};

namespace {

/// A whole decimal number. CLI11 alone would take leading zeros, as file names have them, for octal
/// digits, and a number beyond 64 bits for the largest.
CLI::Validator in_range(std::int64_t min, std::int64_t max) {
  const std::string range = max == INT64_MAX ? ">= " + std::to_string(min)
                                             : std::to_string(min) + ".." + std::to_string(max);
  const auto check = [=](std::string& text) -> std::string {
    std::int64_t number = 0;
    const char* const end = text.data() + text.size();
    const auto parsed = std::from_chars(text.data(), end, number);
    const bool whole = parsed.ec == std::errc{} && parsed.ptr == end;
    if (!whole || number < min || number > max)
      return "\"" + text + "\" is not an integer in the range " + range;
    text = std::to_string(number);
    return {};
  };
  return {check, range};
}

double in_seconds(std::int64_t ms) {
  return static_cast<double>(ms) / 1000;
}

template <class Milliseconds>
CLI::Option* add_seconds(CLI::App& app, std::string_view names, Milliseconds& into_ms,
                         std::string_view help, std::int64_t min_ms, std::int64_t max_ms) {
  const auto take = [&into_ms](double value) { into_ms = std::llround(value * 1000); };
  return app.add_option_function<double>(std::string(names), take, std::string(help))
      ->check(CLI::Range(in_seconds(min_ms), in_seconds(max_ms)))
      ->check([](const std::string& word) {  // a NaN is not outside any range
        return std::isnan(std::strtod(word.c_str(), nullptr)) ? word + " is not a number" : "";
      });
}

/// CLI11 explains itself in several lines; scripts and people want the first.
std::string first_line(std::string_view text) {
  return std::string(text.substr(0, text.find('\n')));
}

/// The position of the '=' after a name that suggests a secret, or npos.
std::size_t find_secret_assignment(const std::string& argument) {
  const std::string lower = CLI::detail::to_lower(argument);
  std::size_t name = std::string::npos;
  for (const char* const word : {"password", "secret", "jaas", "key"})
    name = std::min(name, lower.find(word));
  return lower.find('=', name);
}

/// Hides the secret values of those `arguments` that `message` quotes.
std::string without_secret_values(std::string message, std::vector<std::string> arguments) {
  // The longest first, because one argument may be the start of another.
  std::sort(arguments.begin(), arguments.end(),
            [](const auto& left, const auto& right) { return left.size() > right.size(); });
  for (const std::string& argument : arguments) {
    const std::size_t equals = find_secret_assignment(argument);
    if (equals == std::string::npos || equals + 1 == argument.size()) continue;
    const std::string hidden = argument.substr(0, equals) + "=[hidden]";
    for (std::size_t at = message.find(argument); at != std::string::npos;
         at = message.find(argument, at + hidden.size())) {
      message.replace(at, argument.size(), hidden);
    }
  }
  return message;
}

/// Lists each command with only the first line of its description.
class SummaryFormatter final : public CLI::Formatter {
 public:
  std::string make_subcommand(const CLI::App* command) const override {
    constexpr std::size_t kSummaryColumn = 18;
    std::string line = "  " + command->get_name() + ' ';
    if (line.size() < kSummaryColumn) line.resize(kSummaryColumn, ' ');
    return line + first_line(command->get_description()) + '\n';
  }

  /// Scripts read the commands up to the first empty line, so none precedes a further heading.
  std::string make_subcommands(const CLI::App* app, CLI::AppFormatMode mode) const override {
    return CLI::detail::find_and_replace(Formatter::make_subcommands(app, mode), "\n\n", "\n");
  }
};

OptionDescription describe_option(const CLI::Option& option) {
  OptionDescription result;
  result.help = option.get_description();
  if (option.get_positional()) result.positional = option.get_name(true);
  for (const std::string& name : option.get_snames())
    result.names.push_back(std::string(1, '-').append(name));
  for (const std::string& name : option.get_lnames())
    result.names.push_back(std::string(2, '-').append(name));
  if (option.get_expected_min() == 0) return result;
  result.default_value = option.get_default_str();
  result.repeatable = option.get_expected_max() > 1;
  const std::string type = option.get_type_name();  // "TEXT", "INT:1..64" or "TEXT:{a,b}"
  const std::size_t colon = type.find(':');
  result.type = type.substr(0, colon);
  if (colon == std::string::npos) return result;
  const std::string values = type.substr(colon + 1);
  if (values.starts_with('{')) {
    result.choices = CLI::detail::split(values.substr(1, values.size() - 2), ',');
  } else {
    result.range = values;
  }
  return result;
}

CommandDescription describe_command(const CLI::App& app, const std::string& path) {
  constexpr std::string_view kExample = "Example: ";
  const std::string footer = app.get_footer();
  CommandDescription result;
  result.path = path;
  result.help = app.get_description();
  result.example = footer.substr(footer.find(kExample) + kExample.size());
  for (const CLI::Option* option : app.get_options())
    result.options.push_back(describe_option(*option));
  const auto is_listed = [](const CLI::App* child) { return !child->get_group().empty(); };
  for (const CLI::App* child : app.get_subcommands(is_listed))
    result.commands.push_back(describe_command(*child, path + ' ' + child->get_name()));
  return result;
}

}  // namespace

void print_error(std::string_view message) {
  std::fflush(stdout);
  write_line(stderr, "oncelog: " + escape_controls(message));
}

void print_error(const Error& error) {
  print_error(to_string(error));
}

int exit_code_of(const Error& error) {
  switch (error.code) {
    case ErrorCode::kDamaged:
    case ErrorCode::kCorruptBatch:
    case ErrorCode::kInvalidRecord:
    case ErrorCode::kOffsetGap:
    case ErrorCode::kOffsetsOutOfOrder:
    case ErrorCode::kRemoteCorrupt:
      return kExitDamaged;
    case ErrorCode::kIo:
    case ErrorCode::kDiskFull:
    case ErrorCode::kInvalidTimestamp:
    case ErrorCode::kMessageTooLarge:
    case ErrorCode::kRecordListTooLarge:
    case ErrorCode::kUnsupportedFormat:
    case ErrorCode::kUnsupportedCompression:
    case ErrorCode::kOutOfOrderSequence:
    case ErrorCode::kInvalidProducerEpoch:
    case ErrorCode::kInvalidTxnState:
    case ErrorCode::kCoordinatorFenced:
    case ErrorCode::kOffsetOutOfRange:
    case ErrorCode::kFencedLeaderEpoch:
    case ErrorCode::kUnknownLeaderEpoch:
    case ErrorCode::kInvalidTopic:
    case ErrorCode::kNotEnoughReplicas:
    case ErrorCode::kOffsetConflict:
    case ErrorCode::kOutcomeUnknown:
    case ErrorCode::kPolicyViolation:
    case ErrorCode::kLocked:
    case ErrorCode::kBusy:
    case ErrorCode::kNotOpen:
    case ErrorCode::kNotFound:
    case ErrorCode::kAlreadyExists:
    case ErrorCode::kInvalidArgument:
    case ErrorCode::kUnsupported:
    case ErrorCode::kProducerFenced:
    case ErrorCode::kInvalidProducerIdMapping:
    case ErrorCode::kConcurrentTransactions:
    case ErrorCode::kTransactionAbortable:
    case ErrorCode::kInvalidTransactionTimeout:
    case ErrorCode::kTransactionalIdNotFound:
    case ErrorCode::kCoordinatorLoading:
    case ErrorCode::kCoordinatorNotAvailable:
    case ErrorCode::kNotCoordinator:
    case ErrorCode::kUnstableOffsetCommit:
    case ErrorCode::kOffsetMetadataTooLarge:
    case ErrorCode::kNotLeader:
    case ErrorCode::kRemoteUnavailable:
      return kExitTrouble;
  }
  return kExitTrouble;
}

int fail(const Error& error) {
  print_error(error);
  return exit_code_of(error);
}

Command& Command::path(std::string_view name, std::string& into, std::string_view help) {
  impl_->app->add_option(std::string(name), into, std::string(help))
      ->transform(resolve_directory_links)
      ->required();
  return *this;
}

Command& Command::paths(std::string_view name, std::vector<std::string>& into,
                        std::string_view help) {
  impl_->app->add_option(std::string(name), into, std::string(help))
      ->transform(resolve_directory_links)
      ->required();
  return *this;
}

Command& Command::flag(std::string_view names, bool& into, std::string_view help) {
  impl_->app->add_flag(std::string(names), into, std::string(help));
  return *this;
}

Command& Command::texts(std::string_view names, std::vector<std::string>& into,
                        std::string_view help) {
  CLI::Option* const option = impl_->app->add_option(std::string(names), into, std::string(help));
  option->allow_extra_args(option->get_positional());
  if (option->get_positional()) option->transform(resolve_directory_links);
  return *this;
}

Command& Command::text(std::string_view names, std::string& into, std::string_view help) {
  impl_->app->add_option(std::string(names), into, std::string(help));
  return *this;
}

Command& Command::number(std::string_view names, std::int64_t& into, std::string_view help,
                         std::int64_t min, std::int64_t max) {
  impl_->app->add_option(std::string(names), into, std::string(help))
      ->transform(in_range(min, max))
      ->capture_default_str();
  return *this;
}

Command& Command::number(std::string_view names, std::optional<std::int64_t>& into,
                         std::string_view help, std::int64_t min, std::int64_t max) {
  impl_->app->add_option(std::string(names), into, std::string(help))
      ->transform(in_range(min, max));
  return *this;
}

Command& Command::required_number(std::string_view name, std::int64_t& into, std::string_view help,
                                  std::int64_t min, std::int64_t max) {
  impl_->app->add_option(std::string(name), into, std::string(help))
      ->transform(in_range(min, max))
      ->required();
  return *this;
}

Command& Command::seconds(std::string_view names, std::int64_t& into_ms, std::string_view help,
                          std::int64_t min_ms, std::int64_t max_ms) {
  add_seconds(*impl_->app, names, into_ms, help, min_ms, max_ms)
      ->default_str(CLI::detail::to_string(in_seconds(into_ms)));
  return *this;
}

Command& Command::seconds(std::string_view names, std::optional<std::int64_t>& into_ms,
                          std::string_view help, std::int64_t min_ms, std::int64_t max_ms) {
  add_seconds(*impl_->app, names, into_ms, help, min_ms, max_ms);
  return *this;
}

Command& Command::choice(std::string_view names, std::string& into,
                         const std::vector<std::string>& words, std::string_view help) {
  into = words.front();
  impl_->app->add_option(std::string(names), into, std::string(help))
      ->check(CLI::IsMember(words))
      ->capture_default_str();
  return *this;
}

Command Command::add(std::string_view name, std::string_view help, std::string_view example) {
  auto command = std::make_shared<Impl>();
  const std::size_t wanted = impl_->action ? 0 : 1;
  command->app = impl_->app->require_subcommand(wanted, 1)->add_subcommand(std::string(name),
                                                                           std::string(help));
  command->app->footer("Example: " + std::string(example));
  command->app->group(impl_->heading);
  impl_->commands.push_back(command);
  return Command(command);
}

void Command::heading(std::string_view text) {
  impl_->heading = text;
}

void Command::action(std::function<int()> action) {
  impl_->action = std::move(action);
}

Cli::Cli() : impl_(std::make_unique<Impl>()) {
  impl_->app.formatter(std::make_shared<SummaryFormatter>());
  impl_->app.set_version_flag("--version", "oncelog " + std::string(kVersion));
  impl_->app.require_subcommand(1);
  impl_->app.footer(
      "Run `oncelog COMMAND --help` for details.\n"
      "Exit codes: 0 success, 1 corrupt data or a failed check, 2 usage or I/O error.\n"
      "Example: oncelog verify /var/lib/kafka/data");
}

Cli::~Cli() = default;

Command Cli::add(std::string_view name, std::string_view help, std::string_view example) {
  auto command = std::make_shared<Command::Impl>();
  command->app = impl_->app.add_subcommand(std::string(name), std::string(help));
  command->app->footer("Example: " + std::string(example));
  command->app->group(impl_->heading);
  impl_->commands.push_back(command);
  return Command(command);
}

void Cli::heading(std::string_view text) {
  impl_->heading = text;
}

Command Cli::add_hidden(std::string_view name) {
  auto command = std::make_shared<Command::Impl>();
  command->app = impl_->app.add_subcommand(std::string(name), "")->group("");
  impl_->commands.push_back(command);
  return Command(command);
}

void Cli::add_unavailable(std::string name, std::string message) {
  impl_->unavailable.emplace(std::move(name), std::move(message));
}

CommandDescription Cli::describe() const {
  return describe_command(impl_->app, "oncelog");
}

namespace {

/// The leading arguments, up to one that must name a command and does not.
std::optional<std::string> find_unknown_command(const CLI::App& root, int argc,
                                                const char* const* argv) {
  const CLI::App* app = &root;
  std::string path;
  for (int i = 1; i < argc && argv[i][0] != '-'; ++i) {
    const std::string word = argv[i];
    const auto found =
        app->get_subcommands([&](const CLI::App* one) { return one->get_name() == word; });
    if (found.empty()) {
      if (app != &root && app->get_require_subcommand_min() == 0) break;
      return path + without_secret_values(word, {word});
    }
    app = found.front();
    path += word + ' ';
  }
  return std::nullopt;
}

}  // namespace

namespace {

/// The commands are compiled without exceptions, so they cannot be unwound. The process therefore
/// ends as after a kill, from whichever thread has run out of memory.
[[noreturn]] void exit_for_lack_of_memory() {
  std::fputs("oncelog: out of memory; use a smaller input, or raise the memory limit\n", stderr);
  std::_Exit(kExitTrouble);
}

void handle_lack_of_memory() {
  static const std::terminate_handler previous = std::get_terminate();
  std::set_terminate([] {
    try {
      if (const std::exception_ptr thrown = std::current_exception())
        std::rethrow_exception(thrown);
    } catch (const std::bad_alloc&) {
      exit_for_lack_of_memory();
    } catch (...) {
      previous();
    }
    previous();
  });
}

}  // namespace

int Cli::run(int argc, const char* const* argv) {
  handle_lack_of_memory();
  const std::string first = argc > 1 ? argv[1] : "-";
  if (const auto found = impl_->unavailable.find(first); found != impl_->unavailable.end()) {
    print_error(found->second);
    return kExitTrouble;
  }
  if (const std::optional<std::string> unknown = find_unknown_command(impl_->app, argc, argv)) {
    print_error("no such command: " + *unknown + " (see --help)");
    return kExitTrouble;
  }
  try {
    impl_->app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == static_cast<int>(CLI::ExitCodes::Success)) {
      impl_->app.exit(error);  // help or version
      return kExitFine;
    }
    const std::vector<std::string> arguments(argv, argv + argc);
    print_error(first_line(without_secret_values(error.what(), arguments)) + " (see --help)");
    return kExitTrouble;
  }
  for (auto command : impl_->commands) {
    if (!command->app->parsed()) continue;
    for (const auto& inner : command->commands) {
      if (inner->app->parsed()) command = inner;
    }
    const int code = command->action();
    // A full disk must not look like success. A reader such as `head` may stop early.
    if ((std::fflush(stdout) != 0 || std::ferror(stdout) != 0) && !stdout_reader_is_gone()) {
      print_error("cannot write to standard output");
      return kExitTrouble;
    }
    return code;
  }
  return kExitTrouble;
}

}  // namespace oncelog::tools
