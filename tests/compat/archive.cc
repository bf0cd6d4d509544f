// The checks that all archives get from the oncelog program.
#include "tests/compat/archive.h"

#include <cstdlib>
#include <fstream>
#include <set>
#include <sstream>
#include <stdexcept>

#include "oncelog/store.h"

#include "tests/source_dir.h"
#include "tests/tools/run_program.h"

namespace oncelog::compat {
namespace {

namespace fs = std::filesystem;

/// The directories that contain an entry with this name.
std::set<std::string> directories_with(const std::string& name) {
  std::set<std::string> found;
  for (const fs::directory_entry& entry : fs::recursive_directory_iterator(".")) {
    if (entry.path().filename() == name)
      found.insert(entry.path().parent_path().lexically_normal().string());
  }
  return found;
}

/// The records of the logs that have a journal, and that no test moves or extends.
std::string journaled_records() {
  std::set<std::string> partitions{"journal/orders-0", "tiered-journal/orders-0"};
  for (const std::string name : {"orders-1", "orders-2", "orders-3"}) {
    for (const std::string& data_dir : directories_with(name)) {
      if (data_dir.starts_with("move-")) partitions.insert(data_dir + '/' + name);
    }
  }
  std::string records;
  for (const std::string& partition : partitions) {
    if (!fs::exists(partition)) continue;
    const tools::ProgramRun run =
        tools::run_program("consume " + partition + " --offsets --read-uncommitted");
    EXPECT_EQ(run.exit_code, 0) << partition << ": " << run.errors;
    records += run.out;
  }
  return records;
}

/// The retention.ms in a settings file if someone has set it, and otherwise -1.
std::int64_t chosen_retention(const fs::path& file) {
  std::ostringstream content;
  content << std::ifstream(file).rdbuf();
  const std::string text = content.str();
  const std::int64_t stored =
      std::stoll(text.substr(text.find('=', text.find("\nretention.ms=")) + 1));
  const bool has_origin = text.contains("preallocate=hash=");
  const bool is_named = has_origin ? text.contains("=named:retention.ms=") : stored != 604'800'000;
  return is_named ? stored : -1;
}

/// Gives each settings file to a store of its own, so that the archive stays as it is.
void expect_only_chosen_retention_in_force() {
  const std::set<std::string> partitions = directories_with("oncelog.settings");
  const test::TempDirectory probe;
  fs::create_directory(probe.path("t-0"));
  const auto store = Store::open({.data_dirs = {probe.string()}, .background = false}).value();
  for (const fs::path partition : partitions) {
    fs::copy_file(partition / "oncelog.settings", probe.path("t-0/oncelog.settings"),
                  fs::copy_options::overwrite_existing);
    EXPECT_EQ(store->stored_options({"t", 0}).value().retention_ms,
              chosen_retention(partition / "oncelog.settings"))
        << partition;
  }
}

void expect_all_verified() {
  std::string command = "verify";
  for (const std::string& data_dir : directories_with("meta.properties"))
    command += ' ' + data_dir;
  const tools::ProgramRun run = tools::run_program(command);
  EXPECT_EQ(run.exit_code, 0) << run.out << run.errors;
}

}  // namespace

void Compatibility::unpack(const std::string& release) {
  fs::current_path(scratch_.path());
  fs::create_symlink(fs::path(ONCELOG_SOURCE_DIR) / "tests/compat" / release / "data.tar.gz",
                     "data.tar.gz");
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no store is open
  if (std::system("tar --no-same-owner -xzf data.tar.gz") != 0)
    throw std::runtime_error("cannot unpack the archive of release " + release);
  expect_only_chosen_retention_in_force();
  records_before_replay_ = journaled_records();
  EXPECT_NE(records_before_replay_, "");
}

void Compatibility::TearDown() {
  if (!HasFailure()) {
    fs::current_path(scratch_.path());
    EXPECT_EQ(journaled_records(), records_before_replay_);
    expect_all_verified();
  }
  fs::current_path(original_directory_);
}

}  // namespace oncelog::compat
