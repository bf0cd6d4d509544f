// The rules that all writing commands share: scope, ownership, previews and locking.
#include <unistd.h>

#include <array>
#include <ostream>
#include <set>
#include <sstream>

#include "tests/tools/writes/broker_directory.h"
#include "tools/common/partition/partition_writer.h"

namespace oncelog::tools {
namespace {

namespace fs = std::filesystem;

struct WritingCommand {
  const char* name;
  const char* topic;
  const char* rest;

  std::string on(const std::string& partition) const {
    return text("{} data/{} {}", name, partition, rest);
  }
  std::string partition() const { return text("{}-0", topic); }
  std::string line() const { return on(partition()); }
  friend std::ostream& operator<<(std::ostream& out, const WritingCommand& command) {
    return out << command.name;
  }
};

constexpr auto kWritingCommands = std::to_array<WritingCommand>({
    {"recover", "orders", ""},
    {"repair", "orders", ""},
    {"compact", "profiles", ""},
    {"abort-txn", "hanging", "1 --force"},
    {"delete-records", "profiles", "49"},
    {"move", "payments", "disk2"},
    {"produce", "orders", "<lines"},
});

class EveryWritingCommand : public BrokerDirectory,
                            public ::testing::WithParamInterface<WritingCommand> {
 protected:
  void SetUp() override {
    BrokerDirectory::SetUp();
    for (const char* const state : {"delete", "future", "stray"})
      fs::copy("data/payments-0", text("data/old-0.{:032}-{}", 1, state));
    fs::remove(first_file("orders-0", "index"));
  }

  /// The tree without the target and its lines in the checkpoint files.
  static Tree outside_target() {
    Tree all = tree();
    std::erase_if(all, [](const auto& file) {
      return file.first.starts_with(text("data/{}", GetParam().partition())) ||
             file.first.starts_with("disk2") ||
             (file.first == "data/oncelog.catalog" && std::string(GetParam().name) == "move");
    });
    for (auto& [path, state] : all) {
      if (!path.ends_with("-offset-checkpoint")) continue;
      std::set<std::string> lines;
      std::istringstream stream(state);
      for (std::string line; std::getline(stream, line);) {
        if (line.contains(' ') && !line.starts_with(text("{} 0 ", GetParam().topic)))
          lines.insert(line);
      }
      state.clear();
      for (const std::string& line : lines)
        state += line;
    }
    return all;
  }
  static std::string final_data_dir() { return fs::exists("disk2") ? "disk2" : "data"; }
};

TEST_P(EveryWritingCommand, ChangesOnlyItsTarget) {
  const Tree all = tree();
  const Tree outside = outside_target();
  const std::string id = contents(text("data/{}/partition.metadata", GetParam().partition()));

  run(GetParam().line());

  EXPECT_NE(differences(all, tree()), "");
  EXPECT_EQ(differences(outside, outside_target()), "data/oncelog.format ");
  const std::string directory = text("{}/{}", final_data_dir(), GetParam().partition());
  EXPECT_EQ(contents(directory + "/partition.metadata"), id);
  EXPECT_TRUE(mentions(contents(final_data_dir() + "/replication-offset-checkpoint"),
                       text("{} 0 ", GetParam().topic)));
  run(text("verify {}", directory));
}

TEST_P(EveryWritingCommand, GivesItsFilesTheBrokersOwnerAndMode) {
  const uid_t user = ::geteuid() == 0 ? 1001 : ::geteuid();
  const gid_t group = ::geteuid() == 0 ? 1002 : ::getegid();
  const auto mode_of = [](const std::string& path) {
    return fs::is_directory(path) ? 0770U : 0660U;
  };
  for (const auto& [path, state] : tree()) {
    ASSERT_EQ(::chown(path.c_str(), user, group), 0);
    ASSERT_EQ(::chmod(path.c_str(), mode_of(path)), 0);
  }

  run(GetParam().line());

  for (const auto& [path, state] : tree()) {
    // Without root, the files of a new data directory follow the umask.
    if (::geteuid() != 0 && fs::path(path).parent_path() == "disk2") continue;
    if (path.starts_with("disk2") && path.ends_with("sidecar") && ::geteuid() != 0) continue;
    EXPECT_EQ(ownership(path), text("{}:{} {:o}", user, group, mode_of(path))) << path;
  }
}

/// The part of a JSON report that does not depend on timing or on whether it was executed.
std::string comparable_report(std::string report) {
  for (const char* const key : {"\"dryRun\"", "\"done\""}) {
    const std::size_t at = report.find(key);
    if (at != std::string::npos) report.erase(at, report.find_first_of(",}", at) - at);
  }
  return report.substr(0, report.find("\"phases\""));
}

TEST_P(EveryWritingCommand, PreviewsTheReportOfTheRealRun) {
  const Tree before = tree();

  const std::string preview = run(GetParam().line() + " --json --dry-run");

  EXPECT_EQ(differences(before, tree()), "");
  EXPECT_TRUE(mentions(preview, R"("dryRun":true)"));
  EXPECT_EQ(comparable_report(preview), comparable_report(run(GetParam().line() + " --json")));
}

TEST_P(EveryWritingCommand, RefusesADirectoryThatIsInUse) {
  const auto store = open_store("data");
  ASSERT_TRUE(store.ok());

  EXPECT_TRUE(mentions(run(GetParam().line() + " --dry-run", 2), "lock"));
  EXPECT_TRUE(mentions(run(GetParam().line(), 2), "lock"));
}

TEST_P(EveryWritingCommand, RefusesInvalidMetaProperties) {
  put("data/meta.properties", "version=1\n");

  EXPECT_TRUE(mentions(refused(GetParam().line(), 1), "meta.properties"));
}

// Kafka's recovery point stays at 0 until the first roll, so this looks like a torn write.
TEST_P(EveryWritingCommand, DoesNotTruncateBelowTheHighWatermark) {
  fs::remove(kMarker);
  put("data/recovery-point-offset-checkpoint", "0\n0\n");
  corrupt(GetParam().partition(), 2);

  EXPECT_TRUE(mentions(refused(GetParam().line(), 1), "oncelog repair"));
}

// Without the marker, Kafka would recover the log and truncate it without keeping a copy.
TEST_P(EveryWritingCommand, KeepsTheCleanMarkerWhenItRefusesACorruptLog) {
  corrupt(GetParam().partition(), 2);

  refused(GetParam().line(), 1);
}

TEST_P(EveryWritingCommand, DoesNotDeclareOtherLogsClean) {
  fs::remove(kMarker);

  run(GetParam().line());

  EXPECT_FALSE(fs::exists(kMarker));
}

TEST_P(EveryWritingCommand, LeavesAHealthyMetadataLogUnchanged) {
  refused(GetParam().on("__cluster_metadata-0"), GetParam().name == std::string("repair") ? 0 : 2);
}

INSTANTIATE_TEST_SUITE_P(Commands, EveryWritingCommand, ::testing::ValuesIn(kWritingCommands));

}  // namespace
}  // namespace oncelog::tools
