// A fixture whose working directory has the data directory `data` and the bucket `bucket`.
#pragma once

#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/control_record.h"
#include "oncelog/store.h"

#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/tools/run_program.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"
#include "tools/common/text.h"

namespace oncelog::tools {

class TieredNode : public ::testing::Test {
 protected:
  using Settings = std::map<std::string, std::string>;
  static constexpr const char* kId = "AAAAAAAAAAAAAAAAAAAAEA";
  static constexpr const char* kOtherId = "AAAAAAAAAAAAAAAAAAAAIA";

  void SetUp() override {
    std::filesystem::current_path(root_.path());
    std::filesystem::create_directory("bucket");
  }
  void TearDown() override { std::filesystem::current_path(previous_); }

  std::shared_ptr<Store> open_with_bucket(const std::string& data_dir) const {
    StoreOptions options{.data_dirs = {data_dir}, .background = false};
    options.remote.store = make_file_object_store(root_.path("bucket")).value();
    options.remote.upload_wait_ms_max = -1;  // the tests choose the segments
    return Store::open(options).value();
  }

  /// Offsets 0 to 5 are only in the bucket, in two segments. They end inside a committed and an
  /// aborted transaction, whose markers and the record "local" are only in `data_dir`.
  void write_log(const TopicPartition& name, const char* topic_id = kId, Settings settings = {},
                 const std::string& data_dir = "data") const {
    settings.insert({{"remote.storage.enable", "true"},
                     {"local.retention.bytes", "0"},
                     {"file.delete.delay.ms", "0"}});
    LogOptions options;
    ASSERT_OK(apply_config(options, settings));
    const auto store = open_with_bucket(data_dir);
    const auto log = store->create_logs({{name, options, topic_id}}).front().log.value();
    ASSERT_OK(log->assign_leader_epoch(0));
    for (const Sequence sequence : {0, 1}) {
      append(*log, text("plain{}", sequence));
      append(*log, text("aborted{}", sequence), 1, sequence);
      append(*log, text("committed{}", sequence), 2, sequence);
      ASSERT_OK(log->roll());
    }
    for (const auto& [producer, type] :
         {std::pair(1, ControlType::kAbort), std::pair(2, ControlType::kCommit)}) {
      ASSERT_OK(log->append(make_end_txn_marker({producer, 0}, {type, 0}, now_ms()),
                            {.origin = AppendOrigin::kCoordinator}));
    }
    append(*log, "local");
    ASSERT_OK(log->sync_remote());
    ASSERT_OK(log->apply_retention());
    ASSERT_EQ(log->offsets().local_start, 6);
    ASSERT_OK(store->close());
  }

  /// Continues orders-0.
  void append_and_close(const std::string& data_dir, const std::string& value, bool uploads) const {
    const auto store = open_with_bucket(data_dir);
    const auto log = store->open_log({"orders", 0}, IfMissing::kFail).value();
    append(*log, value);
    if (uploads) {
      ASSERT_OK(log->roll());
      ASSERT_OK(log->sync_remote());
    }
    ASSERT_OK(store->close());
  }

  /// The committed values in both tiers, each followed by a space.
  std::string read_whole_log(const std::string& data_dir, const TopicPartition& name) const {
    const auto store = open_with_bucket(data_dir);
    const auto log = store->open_log(name, IfMissing::kFail).value();
    std::string values;
    FetchBuffer buffer;
    for (Offset offset = log->offsets().log_start; offset < log->offsets().last_stable;) {
      const FetchPage page =
          log->fetch({.offset = offset, .isolation = Isolation::kReadCommitted}, buffer).value();
      std::vector<Records> storage;
      const auto records = visible_records(page, offset, Isolation::kReadCommitted, storage);
      for (const VisibleRecord& visible : *records) {
        const auto& bytes = *visible.record.value;
        values.append(reinterpret_cast<const char*>(bytes.data()), bytes.size()).append(" ");
      }
      offset = page.next_offset;
    }
    EXPECT_OK(store->close());
    return values;
  }

  /// Returns stdout and stderr. `remote` commands get the bucket's URL.
  std::string run(const std::string& arguments, int exit_code = 0) const {
    const ProgramRun result = execute(arguments, exit_code);
    return result.out + result.errors;
  }
  Json run_json(const std::string& arguments, int exit_code = 0) const {
    const std::string out = execute(arguments + " --json", exit_code).out;
    return parse_json(out.substr(out.rfind('\n', out.size() - 2) + 1)).value();
  }
  void expect_output(const std::string& arguments, const std::string& part,
                     int exit_code = 0) const {
    const std::string output = run(arguments, exit_code);
    EXPECT_NE(output.find(part), std::string::npos) << arguments << '\n' << output;
  }
  /// Also checks that no file changes.
  void expect_refusal(const std::string& arguments, const std::string& part,
                      int exit_code = 2) const {
    const Settings before = all_files();
    expect_output(arguments, part, exit_code);
    EXPECT_TRUE(all_files() == before) << arguments;
  }

  static Settings all_files(const std::string& directory = ".") {
    Settings files;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(directory))
      files[entry.path()] = entry.is_regular_file() ? read_text_file(entry.path()).value() : "";
    return files;
  }
  /// The path of the log's last object with this suffix.
  static std::string object(const std::string& partition, const std::string& suffix) {
    std::string last;
    for (const auto& file : all_files(text("bucket/{}/{}", partition, kId))) {
      if (file.first.ends_with(suffix)) last = file.first;
    }
    return last;
  }
  static void flip_last_bit(const std::string& path) {
    std::string bytes = read_text_file(path).value();
    bytes.back() ^= 1;
    std::ofstream(path, std::ios::binary) << bytes;
  }

 private:
  static TimestampMs now_ms() { return make_system_io().value()->clock().wall_ms(); }
  static void append(Log& log, const std::string& value, ProducerId producer = kNoProducerId,
                     Sequence sequence = kNoSequence) {
    RecordBatchOptions options;
    options.transactional = producer != kNoProducerId;
    if (options.transactional) options.producer = {producer, 0};
    options.base_sequence = sequence;
    RecordBatchBuilder builder(options);
    RecordInput record;
    record.timestamp_ms = now_ms();
    record.value = value;
    builder.add(record);
    ASSERT_OK(log.append(std::move(builder).finish()));
  }
  ProgramRun execute(std::string arguments, int exit_code) const {
    if (arguments.starts_with("remote ") && !arguments.starts_with("remote unbar") &&
        !arguments.contains("--url"))
      arguments += " --url file://" + root_.path("bucket");
    ProgramRun result = run_program(arguments);
    EXPECT_EQ(result.exit_code, exit_code) << arguments << '\n' << result.out << result.errors;
    return result;
  }

  const std::filesystem::path previous_ = std::filesystem::current_path();
  test::TempDirectory root_;
};

}  // namespace oncelog::tools
