// `oncelog scram-user`: sets or deletes a single node's SCRAM user while the broker is stopped.
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <termios.h>

#include "oncelog/partition_directory.h"

#include "tools/broker/sasl/mechanism.h"
#include "tools/broker/sasl/scram.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/common/commands.h"
#include "tools/common/metadata/member_marker.h"
#include "tools/common/metadata/security_storage.h"
#include "tools/common/partition/partition.h"
#include "tools/common/partition/partition_writer.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct ScramUserArguments {
  std::string user;
  std::vector<std::string> data_dirs;
  std::string mechanism;
  std::string password_file;
  std::int64_t iterations = kScramIterationsMin;
  bool deletes = false;
};

constexpr std::size_t kPasswordLineBytesMax = std::size_t{1} << 20;

/// Stops one byte past the limit.
std::string read_password_line(std::istream& input) {
  std::string line;
  char letter = 0;
  while (line.size() <= kPasswordLineBytesMax && input.get(letter) && letter != '\n')
    line += letter;
  return line;
}

std::string read_hidden_line() {
  termios shown{};
  const bool is_terminal = ::tcgetattr(STDIN_FILENO, &shown) == 0;
  if (is_terminal) {
    termios hidden = shown;
    hidden.c_lflag = (hidden.c_lflag & ~tcflag_t{ECHO}) | tcflag_t{ECHONL};
    ::tcsetattr(STDIN_FILENO, TCSANOW, &hidden);
    std::cerr << "password: ";
  }
  std::string line = read_password_line(std::cin);
  if (is_terminal) ::tcsetattr(STDIN_FILENO, TCSANOW, &shown);
  return line;
}

Result<std::string> read_password(const std::string& path) {
  std::string password;
  if (path.empty()) {
    password = read_hidden_line();
  } else if (std::ifstream file(path); file) {
    password = read_password_line(file);
  } else {
    return make_error(ErrorCode::kIo, "cannot open the password file").at(path);
  }
  if (password.size() > kPasswordLineBytesMax) {
    return make_error(ErrorCode::kInvalidArgument,
                      text("the first line of {} is longer than {} bytes",
                           path.empty() ? "stdin" : path, kPasswordLineBytesMax));
  }
  if (password.ends_with('\r')) password.pop_back();
  if (!password.empty()) return password;
  return make_error(ErrorCode::kInvalidArgument,
                    text("no password in the first line of {}", path.empty() ? "stdin" : path));
}

Result<SecurityChange> requested_change(const ScramUserArguments& arguments) {
  const auto is_ascii = [](char letter) { return static_cast<unsigned char>(letter) < 0x80; };
  if (arguments.user.empty() || arguments.user.size() > INT16_MAX ||
      (!arguments.deletes && !std::ranges::all_of(arguments.user, is_ascii))) {
    return make_error(ErrorCode::kInvalidArgument,
                      "a SCRAM user's name must have 1 to 32767 ASCII characters");
  }
  if (!arguments.deletes && arguments.user.starts_with("User:")) {
    return make_error(
        ErrorCode::kInvalidArgument,
        "give the user's name without User:, which belongs only in ACLs and super.users");
  }
  std::string password;
  if (!arguments.deletes) {
    ONCELOG_TRY_ASSIGN(password, read_password(arguments.password_file));
  }
  SecurityChange change;
  for (const auto mechanism :
       {broker::SaslMechanism::kScramSha256, broker::SaslMechanism::kScramSha512}) {
    if (broker::find_mechanism(arguments.mechanism).value_or(mechanism) != mechanism) continue;
    auto& credential = change.credentials[{arguments.user, static_cast<ScramMechanism>(mechanism)}];
    if (arguments.deletes) continue;
    credential = broker::make_scram_credential(mechanism, password,
                                               static_cast<std::int32_t>(arguments.iterations));
  }
  return change;
}

/// Removes the deletions of credentials that do not exist from `change`.
Status store_change(FileSystem& files, const Store& store, SecurityChange& change) {
  const broker::DataDirectories directories = broker::data_directories_of(store);
  std::optional<ClusterMetadata> kafka;
  if (const std::string home = broker::find_metadata_dir(files, directories.online);
      !home.empty()) {
    ONCELOG_TRY_ASSIGN(kafka, read_cluster_metadata(files, home));
  }
  SecurityStorage storage(files, broker::random_scram_text());
  ONCELOG_TRY(
      storage.load({directories.online, directories.offline, kafka ? &*kafka : nullptr}).status());
  std::erase_if(change.credentials, [&storage](const auto& entry) {
    return !entry.second && !storage.contents().credentials.contains(entry.first);
  });
  if (change.empty()) return make_error(ErrorCode::kNotFound, "the user has no such credential");
  return storage.commit(change, directories.offline);
}

enum class DirectoryState : std::uint8_t { kAbsent, kEmpty, kDataDirectory };

Result<DirectoryState> state_of_directory(FileSystem& files, const std::string& path) {
  if (is_member_directory(files, path)) {
    return make_error(ErrorCode::kPolicyViolation,
                      "the directory belongs to a broker of a cluster, whose users the controllers "
                      "store; use kafka-configs.sh, or kafka-storage.sh format --add-scram")
        .at(path);
  }
  const Result<PartitionListing> listing = list_partitions(files, path);
  if (listing.ok() && listing->is_data_dir) return DirectoryState::kDataDirectory;
  if (!listing.ok() && listing.error().code == ErrorCode::kNotFound) return DirectoryState::kAbsent;
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(path));
  const auto is_content = [](const DirEntry& entry) {
    return entry.name != "lost+found" && entry.name != ".lock";
  };
  if (std::ranges::none_of(entries, is_content)) return DirectoryState::kEmpty;
  return make_error(
             ErrorCode::kInvalidArgument,
             "not a data directory, and not empty; give the broker's data directory or a new one")
      .at(path);
}

/// Those of `data_dirs` that are not data directories yet, and may become one.
Result<std::vector<std::string>> directories_to_create(FileSystem& files,
                                                       const std::vector<std::string>& data_dirs) {
  std::vector<std::string> created;
  std::string existing;
  std::size_t absent_number = 0;
  for (std::size_t i = 0; i < data_dirs.size(); ++i) {
    ONCELOG_TRY_ASSIGN(const DirectoryState state, state_of_directory(files, data_dirs[i]));
    if (state == DirectoryState::kAbsent) absent_number = i + 1;
    if (state == DirectoryState::kDataDirectory) {
      existing = data_dirs[i];
    } else {
      created.push_back(data_dirs[i]);
    }
  }
  if (absent_number == 0 || existing.empty()) return created;
  // The argument is not quoted, because it may be the password.
  return make_error(ErrorCode::kInvalidArgument,
                    text("DATA_DIR number {} does not exist, but {} is already a data directory; "
                         "correct the path, or create the directory first. A password is read "
                         "from stdin or --password-file, never from an argument",
                         absent_number, existing));
}

void print_user_change(const SecurityChange& change, const std::vector<std::string>& data_dirs) {
  std::string places;
  for (const std::string& data_dir : data_dirs)
    places += (places.empty() ? "" : ", ") + data_dir;
  for (const auto& [user, credential] : change.credentials) {
    print_line("{} the {} credential of {} in {}", credential ? "stored" : "deleted",
               broker::mechanism_name(static_cast<broker::SaslMechanism>(user.second)), user.first,
               places);
  }
}

Status change_user(const ScramUserArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const auto io, writer_io(false));
  std::vector<std::string> data_dirs = arguments.data_dirs;
  for (std::string& path : data_dirs)
    path = absolute_path(path);
  ONCELOG_TRY_ASSIGN(const auto created, directories_to_create(io->files(), data_dirs));
  if (arguments.deletes && created.size() == data_dirs.size())
    return make_error(ErrorCode::kNotFound, "not a data directory").at(data_dirs.front());
  ONCELOG_TRY_ASSIGN(SecurityChange change, requested_change(arguments));
  const Result<std::shared_ptr<Store>> store = open_store(data_dirs, io);
  if (!store.ok()) {
    Error error = store.error();
    if (error.code == ErrorCode::kLocked)
      error.message += "; stop the broker, or use kafka-configs.sh";
    return error;
  }
  for (const std::string& path : created)
    print_line("created the data directory {}", path);
  const Status stored = store_change(io->files(), **store, change);
  const Status closed = (*store)->close();
  ONCELOG_TRY(stored);
  ONCELOG_TRY(closed);
  print_user_change(change, data_dirs);
  return {};
}

int run_scram_user(const ScramUserArguments& arguments) {
  const Status changed = change_user(arguments);
  return changed.ok() ? kExitFine : fail(changed.error());
}

}  // namespace

void add_scram_user(Cli& cli) {
  const auto arguments = std::make_shared<ScramUserArguments>();
  cli.add("scram-user",
          "Set the password of a single node's SCRAM user, or delete the user.\n"
          "The password is the first line of stdin or of --password-file.\n"
          "Creates and locks the data directories, so the broker must be stopped.\n"
          "On a running broker, use kafka-configs.sh --entity-type users.",
          "oncelog scram-user admin /var/lib/oncelog --password-file admin.password")
      .path("USER", arguments->user, "the user's name, without User:")
      .paths("DATA_DIR", arguments->data_dirs, "all data directories of the broker")
      .text("--password-file", arguments->password_file, "read the password from this file")
      .choice("--mechanism", arguments->mechanism, {"both", "SCRAM-SHA-256", "SCRAM-SHA-512"},
              "the credentials to change")
      .number("--iterations", arguments->iterations, "of the password hash", kScramIterationsMin,
              kScramIterationsMax)
      .flag("--delete", arguments->deletes, "delete the credentials")
      .action([arguments] { return run_scram_user(*arguments); });
}

}  // namespace oncelog::tools
