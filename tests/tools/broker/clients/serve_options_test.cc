// The options of `serve` and `demo` for the commit strategy, shards and data directories.
#include <filesystem>
#include <fstream>
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/broker/clients/running_broker.h"

namespace oncelog::tools {
namespace {

bool has_text(const std::string& output, const std::string& part) {
  return output.contains(part);
}

TEST(ServeOptions, NameTheCommitStrategyAtStartup) {
  RunningBroker journal("--override journal.bytes.max=1048576");
  EXPECT_TRUE(has_text(journal.log(), "(size: 1048576 bytes, memory: automatic)"));
  EXPECT_EQ(journal.stop(), 0);
  RunningBroker per_log("--commit per-log");
  EXPECT_TRUE(has_text(per_log.log(), "event=commit_strategy about=broker message=\"per-log"));
}

TEST(ServeOptions, StartWithoutASecondDirectoryThatDisappeared) {
  const test::TempDirectory parent;
  const std::string second = parent.string() + "/second";
  RunningBroker broker(second + " --shards 2 --override journal.bytes.max=1048576");
  broker.kill();
  EXPECT_TRUE(std::filesystem::exists(second + "/oncelog.topics"));
  std::filesystem::rename(second, parent.string() + "/unplugged");
  broker.start();
  EXPECT_FALSE(std::filesystem::exists(second));
  EXPECT_EQ(broker.stop(), 0);
  EXPECT_TRUE(has_text(broker.log(), "event=directory_failed")) << broker.log();
}

TEST(ServeOptions, NeedADirectoryOrLogDirs) {
  const std::string serve = std::string(ONCELOG_PROGRAM) + " serve --port 0";
  const Output none = run_shell(serve);
  EXPECT_EQ(none.exit_code, 2);
  EXPECT_TRUE(has_text(none.text, "log.dirs")) << none.text;
  const test::TempDirectory directory;
  const Output twice =
      run_shell(serve + " --override log.dirs=" + directory.string() + ',' + directory.string());
  EXPECT_EQ(twice.exit_code, 2);
  EXPECT_TRUE(has_text(twice.text, "listed twice")) << twice.text;
}

TEST(ServeOptions, NameTheLineOfAnInvalidSetting) {
  const test::TempDirectory directory;
  const std::string file = directory.path("server.properties");
  std::ofstream(file) << "# comment\nnum.partitions: 2\nlog.retention.hours = 1 day\n";
  const Output run = run_shell(std::string(ONCELOG_PROGRAM) + " serve --config " + file);
  EXPECT_EQ(run.exit_code, 2);
  EXPECT_TRUE(has_text(run.text, file)) << run.text;
  EXPECT_TRUE(has_text(run.text, "line 3: invalid value \"1 day\" for log.retention.hours"));
}

TEST(ServeOptions, WithOtherVotersNeedTheCommandLineToAskForASingleNode) {
  const test::TempDirectory directory;
  const std::string file = directory.path("server.properties");
  for (const char* const roles : {"", "process.roles=", "process.roles=broker,controller"}) {
    std::ofstream(file) << "node.id=0\ncontroller.quorum.voters=0@a:1,1@b:1,2@c:1\n" << roles;
    const Output run = run_shell(std::string(ONCELOG_PROGRAM) + " serve --config " + file);
    EXPECT_EQ(run.exit_code, 2);
    EXPECT_TRUE(has_text(run.text, "line 2: controller.quorum.voters names other")) << run.text;
  }
  RunningBroker asked("--config " + file + " --override process.roles=");
  EXPECT_EQ(asked.stop(), 0);
}

TEST(ServeStartup, LogsAReplayAndIgnoredDirectoriesButNoPlacement) {
  const test::TempDirectory second;
  RunningBroker broker(second.string() + " --override journal.bytes.max=1048576");
  broker.kill();
  EXPECT_FALSE(has_text(broker.log(), "event=moved")) << broker.log();
  EXPECT_FALSE(has_text(broker.log(), "event=journal_replayed"));
  EXPECT_FALSE(has_text(broker.log(), "event=startup_note"));
  std::filesystem::create_directory(second.path("notes"));

  broker.start();
  EXPECT_TRUE(has_text(broker.log(), "event=journal_replayed")) << broker.log();
  EXPECT_TRUE(has_text(broker.log(), "/notes: not a partition directory")) << broker.log();
  EXPECT_EQ(broker.stop(), 0);
  broker.start();
  EXPECT_FALSE(has_text(broker.log(), "event=journal_replayed"));
}

TEST(DemoOptions, SelectPerLogSyncs) {
  for (const std::string demo : {" demo --seconds 1", " demo pipeline --kills 2"}) {
    const Output run = run_shell(ONCELOG_PROGRAM + demo + " --commit per-log");
    EXPECT_EQ(run.exit_code, 0) << run.text;
  }
}

}  // namespace
}  // namespace oncelog::tools
