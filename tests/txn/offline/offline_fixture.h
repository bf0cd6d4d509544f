// A cleanly closed data directory on the simulated disk, for tests of the offline API.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/inspect.h"

#include "storage/segment/derived_file.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {

template <class Outcome>
std::optional<ErrorCode> error_code_in(const Outcome& outcome) {
  if (outcome.ok()) return std::nullopt;
  return outcome.error().code;
}

/// Segment 0: plain records 0 and 1, and producer 7's record 2.
/// Segment 3: producer 7's ABORT, plain record 4, producer 8's open record 5, plain record 6.
class OfflineFixture : public ::testing::Test {
 protected:
  static constexpr const char* kPath = "data/t-0";
  using Bytes = std::vector<std::byte>;

  void SetUp() override {
    const auto log = sim_.open_log();
    must_append(*log, make_batch({}));
    must_append(*log, make_batch({}));
    must_append(*log, make_batch({7, 0, 0, 1, true}));
    ASSERT_TRUE(log->roll().ok());
    must_append(*log, make_marker(7, 0, ControlType::kAbort), as_coordinator());
    must_append(*log, make_batch({}));
    must_append(*log, make_batch({8, 0, 0, 1, true}));
    must_append(*log, make_batch({}));
    ASSERT_TRUE(sim_.store().close().ok());
  }

  FileSystem& files() { return sim_.io().files(); }
  Bytes get(const std::string& path) { return read_whole_file(files(), path, 1 << 24).value(); }
  void put(const std::string& path, const Bytes& bytes) {
    EXPECT_TRUE(write_file(files(), path, bytes).ok());
  }
  void flip(const std::string& path, std::int64_t position) {
    Bytes bytes = get(path);
    bytes.at(static_cast<std::size_t>(position)) ^= std::byte{1};
    put(path, bytes);
  }
  void corrupt_offset_one() { flip(sim_.file(0, ".log"), 2 * batch_bytes() - 2); }

  std::map<std::string, Bytes> contents() {
    std::map<std::string, Bytes> out;
    for (const std::string directory : {"data", kPath}) {
      for (const DirEntry& entry : files().list(directory).value()) {
        const std::string path = directory + '/' + entry.name;
        if (entry.type == FileType::kRegular) out[path] = get(path);
      }
    }
    return out;
  }

  PartitionInspector inspect(const InspectOptions& options = {}) {
    return PartitionInspector::open(files(), kPath, options).value();
  }
  static Result<Offsets> visible(const PartitionInspector& log, const RecordReadOptions& options) {
    Offsets out;
    const auto collect = [&](const RecordView& record) {
      out.push_back(record.offset);
      return true;
    };
    ONCELOG_TRY(log.read(options, collect));
    return out;
  }

  /// An Io on which one kind of operation fails for the matching files.
  FaultIo failing(FaultPoint point, const std::string& file) {
    const auto plan = std::make_shared<FaultPlan>();
    EXPECT_TRUE(plan->add({.on = point, .file = file, .times = -1}).ok());
    return {std::make_shared<SimIo>(disk_), plan};
  }

  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  SimStore sim_{disk_};
};

}  // namespace oncelog::testing
