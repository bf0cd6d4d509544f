// The commands as root in a service's directory that has symbolic links.
#include <unistd.h>

#include <array>

#include "oncelog/io.h"

#include "tests/tools/writes/broker_directory.h"

namespace oncelog::tools::run_as_root_test {
namespace {

namespace fs = std::filesystem;

constexpr uid_t kService = 4321;

/// The working directory, which has mode 0700, and `private` are root's. `data` is the service's.
class CommandAsRoot : public BrokerDirectory {
 protected:
  void SetUp() override {
    if (::geteuid() != 0) GTEST_SKIP() << "needs root";
    BrokerDirectory::SetUp();
    fs::create_directory("private");
    give_tree("data", kService);
  }

  static void give(const fs::path& path, uid_t owner) {
    ASSERT_EQ(::lchown(path.c_str(), owner, owner), 0) << path;
  }
  static void give_tree(const fs::path& path, uid_t owner) {
    give(path, owner);
    if (!fs::is_directory(fs::symlink_status(path))) return;
    for (const auto& entry : fs::directory_iterator(path))
      give_tree(entry.path(), owner);
  }
  /// Moves `path` into `private`, gives it to `owner`, and leaves a link of the service to it.
  static void replace_with_link(const fs::path& path, uid_t owner) {
    const fs::path target = fs::absolute("private") / path.filename();
    fs::rename(path, target);
    give_tree(target, owner);
    fs::create_symlink(target, path);
    give(path, kService);
  }
  static Tree private_tree() {
    Tree all = tree();
    std::erase_if(all, [](const auto& file) { return !file.first.starts_with("private"); });
    return all;
  }
  static void expect_refusal(const std::string& command, const std::string& link) {
    const Tree before = private_tree();
    const ProgramRun result = run_program(command);
    EXPECT_NE(result.exit_code, 0) << command;
    EXPECT_TRUE(mentions(result.out + result.errors, link + ", because its owner")) << command;
    EXPECT_EQ(differences(before, private_tree()), "") << command;
  }
  static void expect_owned_by_service(const std::string& directory) {
    for (const auto& entry : fs::recursive_directory_iterator(directory))
      EXPECT_TRUE(ownership(entry.path()).starts_with("4321:4321 ")) << entry.path();
  }

  static constexpr auto kCommands = std::to_array<const char*>({
      "recover data/profiles-0",
      "repair data/profiles-0",
      "verify data/profiles-0",
      "dump data/profiles-0",
      "produce data/profiles-0 --key-separator = <lines",
      "compact data/profiles-0",
      "checkpoint data/profiles-0 backup",
      "delete-records data/profiles-0 49",
      "move data/profiles-0 disk2",
  });
};

TEST_F(CommandAsRoot, RefusesASegmentThatIsALinkToRootsFile) {
  replace_with_link(first_file("profiles-0"), 0);

  for (const char* const command : kCommands)
    expect_refusal(command, first_file("profiles-0"));
}

TEST_F(CommandAsRoot, RefusesAPartitionThatIsALinkToRootsDirectory) {
  replace_with_link("data/profiles-0", 0);

  for (const char* const command : kCommands)
    expect_refusal(command, "data/profiles-0");
}

TEST_F(CommandAsRoot, ChecksTheLinksOfAnArgumentBeforeItResolvesThem) {
  fs::create_directory("home");
  give("home", kService);
  fs::rename("data", "home/data");
  replace_with_link("home/data", 0);

  expect_refusal("recover home/data", "home/data");
  expect_refusal("produce home/data/orders-0 <lines", "home/data");
}

TEST_F(CommandAsRoot, DoesNotCreateTheTargetOfALockFile) {
  fs::remove("data/.lock");
  fs::create_symlink("../private/created", "data/.lock");
  give("data/.lock", kService);

  EXPECT_TRUE(mentions(run("recover data", 2), "data/.lock, because its owner"));
  EXPECT_TRUE(fs::is_empty("private"));
}

TEST_F(CommandAsRoot, WritesNoOutputThroughALinkToRootsFiles) {
  fs::create_directories("home/out");
  put("home/page.html", "of root");
  give("home", kService);
  replace_with_link("home/out", 0);
  replace_with_link("home/page.html", 0);

  expect_refusal("view data/orders-0 -o home/page.html", "home/page.html");
  expect_refusal("view data/orders-0 -o home/out/page.html", "home/out");
  expect_refusal("checkpoint data/orders-0 home/out/backup", "home/out");
  expect_refusal("move data/orders-0 home/out", "home/out");
  expect_refusal("migrate data --skip-undecided --to-files home/out/export", "home/out");
  expect_refusal("demo --dir home/out/demo", "home/out");
  expect_refusal("demo pipeline --dir home/out/demo", "home/out");
  expect_refusal("script /dev/stdin --dir home/out/script </dev/null", "home/out");
}

TEST_F(CommandAsRoot, TestsAndMeasuresNothingThroughALinkToRootsFiles) {
  fs::create_directories("home/out");
  put("home/file", "of root");
  give("home", kService);
  replace_with_link("home/out", 0);
  replace_with_link("home/file", 0);
  const std::string tester = "torture run --states 2 --workload 'echo a >f' --check false ";

  expect_refusal("torture replay 1 --history home/file", "home/file");
  expect_refusal(tester + "--html home/file", "home/file");
  expect_refusal(tester + "--keep home/out/kept", "home/out");
  expect_refusal("torture power --write home/out/store --ack acks --seconds 1", "home/out");
  expect_refusal("torture power --verify home/out --ack acks", "home/out");
  expect_refusal("torture disk --seconds 1 --keep home/out", "home/out");
  expect_refusal("bench disk home/out", "home/out");
  expect_refusal("bench recover --existing home/out", "home/out");
  expect_refusal("bench report home/file", "home/file");
  expect_refusal("script home/file", "home/file");
  if (!make_system_io({.backend = IoBackend::kUring}).ok()) return;
  expect_refusal("torture kill --seconds 1 --workers 1 --dir home/out/kill", "home/out");
}

TEST_F(CommandAsRoot, DoesNotCreateTheTargetOfAReportOrHistory) {
  fs::create_symlink("../private/created", "data/out");
  give("data/out", kService);

  for (const char* const command : {"torture replay 1 --history data/out",
                                    "torture run --workload true --check true --html data/out"})
    EXPECT_TRUE(mentions(run(command, 2), "data/out, because its owner"));
  EXPECT_TRUE(fs::is_empty("private"));
}

TEST_F(CommandAsRoot, ReadsAFileOfAKubernetesVolumeAndStandardInput) {
  fs::create_directories("volume/..2027_01_04");
  fs::permissions("volume", fs::perms(03777));
  put("volume/..2027_01_04/script", "");
  fs::create_symlink("..2027_01_04", "volume/..data");
  fs::create_symlink("..data/script", "volume/script");

  run("script volume/script");
  run("script /dev/stdin <volume/script");
  run("script /dev/fd/7 7<volume/script");
}

TEST_F(CommandAsRoot, WorksInLinkedDataAndPartitionDirectoriesOfTheService) {
  replace_with_link("data/profiles-0", kService);
  replace_with_link("data", kService);
  give(".", kService);

  for (const char* const command : kCommands)
    run(command);

  run("verify disk2");
  expect_owned_by_service("private");
  expect_owned_by_service("disk2");
}

TEST_F(CommandAsRoot, WorksWithFilesThatRootLeftEarlier) {
  give(first_file("profiles-0"), 0);
  give_tree("data/orders-0", 0);
  put("data/.lock", "");
  give("data/.lock", 0);

  run("produce data/orders-0 <lines");
  for (const char* const command : kCommands)
    run(command);
}

TEST_F(CommandAsRoot, MovesAPartitionToANewDiskBelowAPrivateParent) {
  fs::permissions("private", fs::perms::owner_all);

  run("move data/orders-0 private/mount/data");

  run("verify private/mount/data/orders-0");
  expect_owned_by_service("private");
}

}  // namespace
}  // namespace oncelog::tools::run_as_root_test
