// Repeats a pass over a partition until its result is not the effect of a concurrent writer.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <tuple>

#include "recovery/inspect/partition_view.h"

namespace oncelog {

/// The file, position and offset of each corruption or loss that a pass found.
using FaultPlaces = std::set<std::tuple<std::string, std::int64_t, Offset>>;
using ReadPass =
    std::function<Result<FaultPlaces>(const PartitionDirectory&, const PartitionView&)>;

enum class ReadGoal : std::uint8_t {
  kFaults,  ///< a pass without faults is final, however the log changed meanwhile
  kState,   ///< it must also have seen one state of the log
};

/// Calls `pass` with a new view each time. On success, the result of the last call holds. While a
/// writer runs, a fault counts only if two consecutive passes, during which the log has only grown,
/// find it in the same place. Errors: those of `find_partition` and `pass`; kBusy if the writer
/// disturbed every pass.
Status read_until_stable(FileSystem& files, const std::string& path, ReadGoal goal,
                         const ReadPass& pass);

}  // namespace oncelog
