// A temporary directory in which tests build the source "data" and run the program.
#pragma once

#include <filesystem>
#include <fstream>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "index/text_files.h"
#include "storage/journal/journal_frame.h"
#include "tests/tools/run_program.h"
#include "tests/txn/log_support.h"
#include "tools/common/io_files.h"
#include "tools/common/text.h"

namespace oncelog::tools {

class SourceFixture : public ::testing::Test {
 protected:
  std::string at(const std::string& name) const { return text("{}/{}", root_.path(), name); }
  std::string segment(const std::string& partition, Offset base = 0) const {
    return at(text("{}/{:020}.log", partition, base));
  }

  /// Each '@' in `arguments` stands for the temporary directory.
  ProgramRun run(const std::string& arguments, int exit_code = 0) const {
    std::string expanded;
    for (const char character : arguments)
      expanded += character == '@' ? at("") : std::string(1, character);
    ProgramRun done = run_program(expanded);
    EXPECT_EQ(done.exit_code, exit_code) << arguments << '\n' << done.out << done.errors;
    return done;
  }

  void expect_failure(const std::string& arguments, int exit_code, const char* cause) const {
    const std::string errors = run(arguments, exit_code).errors;
    EXPECT_NE(errors.find(cause), std::string::npos) << errors;
  }

  std::string committed(const std::string& partition) const {
    return run(text("consume @{} --read-committed", partition)).out;
  }

  static void append_bytes(const std::string& path, std::span<const std::byte> bytes) {
    std::filesystem::create_directories(std::filesystem::path(path).parent_path());
    std::ofstream(path, std::ios::binary | std::ios::app)
        .write(reinterpret_cast<const char*>(bytes.data()), std::ssize(bytes));
  }

  void append(Offset offset, Buffer batch, Offset segment_base = 0) const {
    append_bytes(segment("data/t-0", segment_base),
                 testing::numbered(std::move(batch), offset, 7).bytes());
  }

  std::map<std::string, std::string> contents(const std::string& directory) const {
    std::map<std::string, std::string> out;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(at(directory)))
      out[entry.path().string()] =
          entry.is_regular_file() ? read_text_file(entry.path().string()).value() : "";
    return out;
  }

  /// data/t-0 after a power loss: "a0" is in the segment, and "b0" only in the journal.
  void crash_with_journal() const {
    const Buffer first = testing::make_batch({.value = "a"});
    append(0, Buffer::copy_of(first.bytes()));
    append_bytes(segment("data/t-0"), std::vector<std::byte>(20));
    JournalEntry entry;
    entry.topic_id.fill(9);
    std::ofstream(at("data/t-0/partition.metadata")) << encode_partition_metadata({entry.topic_id});
    entry.topic = "t";
    entry.end_offset = 2;
    entry.position = std::ssize(first);
    entry.previous_position = 0;
    entry.previous_crc = RecordBatchView::parse(first.bytes())->header().crc;
    std::vector<Buffer> batches;
    batches.push_back(testing::numbered(testing::make_batch({.value = "b"}), 1, 7));
    JournalFrame frame;
    frame.add(entry, batches);
    const std::string journal = at("data/oncelog.journal");
    append_bytes(journal, encode_journal_header({.generation = 7}));
    append_bytes(journal, encode_journal_header({.generation = 7}));
    append_bytes(journal, frame.finish(7, 1).bytes());
  }

 private:
  TemporaryDirectory root_ = TemporaryDirectory::make("oncelog-migrate").value();
};

}  // namespace oncelog::tools
