// Short ways to read records, and to count the bytes that this takes.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/read_only_store.h"

#include "tests/support/sim_machine.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {

/// The visited offsets, and the offset from which to continue or else the error.
struct ReadOutcome {
  Offsets offsets = {};
  Offset next = kNoOffset;
  std::optional<ErrorCode> error = {};

  friend bool operator==(const ReadOutcome&, const ReadOutcome&) = default;
  friend std::ostream& operator<<(std::ostream& out, const ReadOutcome& outcome) {
    out << ::testing::PrintToString(outcome.offsets) << ", next " << outcome.next;
    return outcome.error ? out << ", " << to_string(*outcome.error) : out;
  }
};

/// `Reader` is a Log, a ReadOnlyLog or a PartitionInspector.
template <class Reader>
ReadOutcome outcome_of_read(Reader& reader, const RecordReadOptions& options,
                            const RecordVisitor& visit = nullptr) {
  ReadOutcome outcome;
  const Result<Offset> next = reader.read(options, [&](const RecordView& record) {
    outcome.offsets.push_back(record.offset);
    return !visit || visit(record);
  });
  if (next.ok()) {
    outcome.next = *next;
  } else {
    outcome.error = next.error().code;
  }
  return outcome;
}

inline Offsets offsets_between(Offset from, Offset end) {
  Offsets offsets;
  for (Offset offset = from; offset < end; ++offset)
    offsets.push_back(offset);
  return offsets;
}

/// The bytes that `action` asks `io` to read.
inline std::int64_t bytes_read_by(SimIo& io, const std::function<void()>& action) {
  std::int64_t bytes = 0;
  io.on_operation([&bytes](const SimOperation& operation) {
    if (operation.kind == SimOperationKind::kRead) bytes += operation.bytes;
  });
  action();
  io.on_operation(nullptr);
  return bytes;
}

/// The log t-0 in /data, and a second process that reads it.
class ReadMachine {
 public:
  explicit ReadMachine(const LogOptions& options = {},
                       CommitStrategy commit = CommitStrategy::kPerLog) {
    machine.options().commit = commit;
    EXPECT_OK(machine.start({"/data"}));
    log = machine.store().open_log({"t", 0}, options).value();
  }

  std::unique_ptr<ReadOnlyLog> view() {
    if (!reader_io) reader_io = std::make_shared<SimIo>(disk);
    const auto store = ReadOnlyStore::open({.data_dirs = {"/data"}, .io = reader_io}).value();
    return store->open_log({"t", 0}).value();
  }

  std::shared_ptr<SimDisk> disk = std::make_shared<SimDisk>();
  SimMachine machine{disk};
  std::shared_ptr<SimIo> reader_io;
  std::shared_ptr<Log> log;
};

}  // namespace oncelog::testing
