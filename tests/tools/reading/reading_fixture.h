// A copy of a Kafka broker's data directory, and helpers that add partitions and run commands on
// it.
#pragma once

#include <filesystem>
#include <fstream>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/control_record.h"

#include "storage/segment/file_names.h"
#include "tests/support/golden.h"
#include "tests/tools/run_program.h"
#include "tools/common/json.h"
#include "tools/common/text.h"

namespace oncelog::tools {

class ReadingTest : public ::testing::Test {
 protected:
  void SetUp() override { test::copy_broker_directory(at("kafka")); }

  std::string at(const std::string& name) const { return root_.path(name); }
  static std::string file_of(const char* partition, Offset base, FileKind kind = FileKind::kLog) {
    return text("{}/{}", partition, file_name(kind, base));
  }
  void put(const std::string& name, std::string_view bytes) const {
    std::filesystem::create_directories(std::filesystem::path(at(name)).parent_path());
    std::ofstream(at(name), std::ios::binary) << bytes;
  }
  void flip(const std::string& name, std::streamoff position) const {
    std::fstream file(at(name), std::ios::in | std::ios::out | std::ios::binary);
    const int byte = file.seekg(position).get();
    ASSERT_TRUE(file.seekp(position).put(static_cast<char>(byte ^ 0x10))) << name;
  }

  static std::string chars(std::span<const std::byte> bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
  }
  static std::string big_endian(std::int64_t value) {
    std::string out;
    for (int shift = 56; shift >= 0; shift -= 8)
      out += static_cast<char>(value >> shift);
    return out;
  }
  /// One record, whose timestamp in seconds is its offset.
  static std::string batch(const RecordBatchOptions& options, std::string_view value = "v") {
    RecordBatchBuilder builder(options);
    builder.add({.timestamp_ms = options.base_offset * 1000, .value = value});
    return chars(std::move(builder).finish().bytes());
  }
  /// 69 bytes each.
  static std::string batches(Offset first, Offset end) {
    std::string out;
    for (Offset offset = first; offset < end; ++offset)
      out += batch({.base_offset = offset});
    return out;
  }
  static std::string in_transaction(ProducerIdentity producer, Offset offset) {
    return batch(
        {.producer = producer, .base_sequence = 0, .transactional = true, .base_offset = offset});
  }
  static std::string marker(ProducerId producer, Offset offset, ControlType type) {
    return big_endian(offset).append(
        chars(make_end_txn_marker({producer, 0}, {type}, 1'000'000).bytes()), 8);
  }

  /// Expects the exit code, and returns stdout followed by stderr.
  std::string output(const std::string& command, const std::string& name, int exit_code = 0) const {
    const ProgramRun run = run_program(text("{} {}", command, at(name)));
    EXPECT_EQ(run.exit_code, exit_code) << command << ' ' << name << '\n' << run.out << run.errors;
    return run.out + run.errors;
  }
  /// The first line of the JSON output.
  Json json(const std::string& command, const std::string& name, int exit_code = 0) const {
    const std::string all = output(command + " --json", name, exit_code);
    const auto parsed = parse_json(all.substr(0, all.find('\n')));
    EXPECT_TRUE(parsed.ok()) << all;
    return parsed.ok() ? *parsed : Json();
  }
  static ::testing::AssertionResult has(const std::string& all, std::string_view part) {
    return ::testing::AssertionResult(all.contains(part)) << all;
  }

 private:
  test::TempDirectory root_;
};

}  // namespace oncelog::tools
