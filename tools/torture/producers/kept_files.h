// The segments and journals of a log as a power loss has left them, with their modification times.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "oncelog/types.h"

#include "tools/torture/harness/machine.h"

namespace oncelog::torture {

struct KeptFiles {
  struct Segment {
    TimestampMs modified_ms = 0;
    std::vector<std::byte> bytes;
  };
  std::map<Offset, Segment> segments;  ///< by base offset
  TimestampMs journal_ms = 0;          ///< the latest time of a journal

  /// The time of the segment if that has the batch, and otherwise that of the journal.
  /// Nothing if the batch's segment is deleted.
  std::optional<TimestampMs> time_of(Offset offset, std::span<const std::byte> batch) const;
};

/// Has no segments if the data directory lacks the partition.
KeptFiles read_kept_files(const Machine& machine, const std::string& data_dir,
                          const std::string& partition);

}  // namespace oncelog::torture
