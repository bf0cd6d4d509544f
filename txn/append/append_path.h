// What the append path of a log keeps besides the appends: segments that are begun, and how a log
// is loaded anew.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/log_options.h"

#include "index/producer_state.h"
#include "index/sidecar.h"
#include "recovery/plan/recover.h"
#include "txn/segment/log_segment.h"

namespace oncelog {

/// A segment that accepted batches go to and whose file does not exist yet.
struct RolledSegment {
  std::shared_ptr<LogSegment> segment;
  std::shared_ptr<SegmentIndexes> indexes;
  std::optional<std::vector<std::byte>> snapshot;  // state at its base, when it had changed
  std::function<void(Result<Offset>)> done;        // who asked for the roll
  /// State at its base, when the sidecar has to list the segment before its first byte.
  std::unique_ptr<Sidecar> listed_by;
};

/// The parts of a log's options that recovery and producer state want.
RecoverOptions recover_options_of(const LogOptions& options);
ProducerStateOptions producer_options_of(const LogOptions& options);

/// For a log that this process has open: nothing in it may be damaged.
RecoverOptions reload_options_of(const LogOptions& options, TimestampMs now_ms);
Result<LoadedLog> load_again(FileSystem& files, const std::string& directory, const RootFacts& root,
                             const RecoverOptions& options);

}  // namespace oncelog
