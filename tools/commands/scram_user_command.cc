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

#include "tools/broker/data_directories.h"
#include "tools/broker/sasl/mechanism.h"
#include "tools/broker/sasl/scram.h"
#include "tools/commands/commands.h"
#include "tools/common/text.h"
#include "tools/metadata/member_marker.h"
#include "tools/metadata/security_storage.h"
#include "tools/partition/partition.h"
#include "tools/partition/partition_writer.h"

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

std::string read_hidden_line() {
  termios shown{};
  const bool is_terminal = ::tcgetattr(STDIN_FILENO, &shown) == 0;
  if (is_terminal) {
    termios hidden = shown;
    hidden.c_lflag = (hidden.c_lflag & ~tcflag_t{ECHO}) | tcflag_t{ECHONL};
    ::tcsetattr(STDIN_FILENO, TCSANOW, &hidden);
    std::cerr << "password: ";
  }
  std::string line;
  std::getline(std::cin, line);
  if (is_terminal) ::tcsetattr(STDIN_FILENO, TCSANOW, &shown);
  return line;
}

Result<std::string> read_password(const std::string& path) {
  std::string password;
  if (path.empty()) {
    password = read_hidden_line();
  } else if (std::ifstream file(path); file) {
    std::getline(file, password);
  } else {
    return make_error(ErrorCode::kIo, "cannot open the password file").at(path);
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

Result<SecurityChange> change_user(const ScramUserArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const auto io, writer_io(false));
  std::vector<std::string> data_dirs;
  for (const std::string& path : arguments.data_dirs) {
    data_dirs.push_back(absolute_path(path));
    if (arguments.deletes) ONCELOG_TRY(io->files().stat(data_dirs.back()).status());
    if (!is_member_directory(io->files(), data_dirs.back())) continue;
    return make_error(ErrorCode::kPolicyViolation,
                      "the directory belongs to a broker of a cluster, whose users the controllers "
                      "store; use kafka-configs.sh, or kafka-storage.sh format --add-scram")
        .at(path);
  }
  ONCELOG_TRY_ASSIGN(SecurityChange change, requested_change(arguments));
  ONCELOG_TRY_ASSIGN(const auto store, open_store(data_dirs, io));
  const Status stored = store_change(io->files(), *store, change);
  const Status closed = store->close();
  ONCELOG_TRY(stored);
  ONCELOG_TRY(closed);
  return change;
}

int run_scram_user(const ScramUserArguments& arguments) {
  const Result<SecurityChange> change = change_user(arguments);
  if (!change.ok()) return fail(change.error());
  for (const auto& [user, credential] : change->credentials) {
    print_line("{} the {} credential of {}", credential ? "stored" : "deleted",
               broker::mechanism_name(static_cast<broker::SaslMechanism>(user.second)), user.first);
  }
  return kExitFine;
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
