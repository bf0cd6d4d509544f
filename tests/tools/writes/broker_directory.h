// A fixture with a copy of a data directory that Apache Kafka wrote and closed cleanly.
#pragma once

#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/golden.h"
#include "tests/tools/run_program.h"
#include "tools/common/io_files.h"
#include "tools/common/text.h"

namespace oncelog::tools {

inline ::testing::AssertionResult mentions(const std::string& output, const std::string& part) {
  if (output.contains(part)) return ::testing::AssertionSuccess();
  return ::testing::AssertionFailure() << '"' << part << "\" is not in:\n" << output;
}

/// Tests run in a temporary directory that holds `data` and the input file `lines`.
class BrokerDirectory : public ::testing::Test {
 protected:
  /// Owner, mode and contents by path.
  using Tree = std::map<std::string, std::string>;
  static constexpr const char* kMarker = "data/.kafka_cleanshutdown";

  void SetUp() override {
    std::filesystem::current_path(root_.path());
    test::copy_broker_directory(root_.path() / "data");
    put("lines", "a=1\na=2\n");
  }
  void TearDown() override { std::filesystem::current_path(previous_); }

  static std::string contents(const std::string& path) {
    const auto bytes = read_text_file(path);
    return bytes.ok() ? *bytes : "(unreadable)";
  }
  static void put(const std::string& path, const std::string& bytes) {
    std::ofstream(path, std::ios::binary) << bytes;
  }
  static std::string first_file(const std::string& partition, const char* extension = "log") {
    return text("data/{}/{:020}.{}", partition, 0, extension);
  }
  /// Flips a bit of the first segment, counting from its end.
  static void corrupt(const std::string& partition, std::size_t from_end) {
    std::string bytes = contents(first_file(partition));
    bytes.at(bytes.size() - from_end) ^= 1;
    put(first_file(partition), bytes);
  }
  static std::string ownership(const std::string& path) {
    struct stat file {};
    EXPECT_EQ(::stat(path.c_str(), &file), 0) << path;
    return text("{}:{} {:o}", file.st_uid, file.st_gid, file.st_mode & 07777U);
  }
  static Tree tree() {
    Tree all;
    for (const auto& entry : std::filesystem::recursive_directory_iterator("."))
      all[entry.path().lexically_normal()] =
          text("{}\n{}", ownership(entry.path()), contents(entry.path()));
    return all;
  }
  /// The paths that differ.
  static std::string differences(Tree before, const Tree& after) {
    std::string paths;
    for (const auto& [path, state] : after) {
      if (before[path] != state) paths += text("{} ", path);
      before.erase(path);
    }
    for (const auto& [path, state] : before)
      paths += text("-{} ", path);
    return paths;
  }
  /// Returns stdout and stderr.
  static std::string run(const std::string& arguments, int exit_code = 0) {
    const ProgramRun result = run_program(arguments);
    EXPECT_EQ(result.exit_code, exit_code) << arguments << '\n' << result.out << result.errors;
    return result.out + result.errors;
  }
  /// Checks that the dry run and the real run both fail and change nothing.
  static std::string refused(const std::string& arguments, int exit_code = 2) {
    const Tree before = tree();
    run(arguments + " --dry-run", exit_code);
    std::string output = run(arguments, exit_code);
    EXPECT_EQ(differences(before, tree()), "") << arguments;
    return output;
  }

 private:
  const std::filesystem::path previous_ = std::filesystem::current_path();
  test::TempDirectory root_;
};

}  // namespace oncelog::tools
