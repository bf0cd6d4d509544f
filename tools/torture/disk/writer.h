// The process that writes to the live file system and records its events as marks in the block log.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "tools/torture/check/event.h"
#include "tools/torture/disk/disks.h"
#include "tools/torture/txn/txn_history.h"

namespace oncelog::torture::disk {

/// The content of a mark: an event, or a violation that the writer found.
struct Mark {
  std::optional<Event> event;
  std::optional<TxnEvent> txn_event;
  std::string violation;
};
Mark read_mark(std::span<const std::byte> bytes);

/// Runs the workload of `seed` in `directory` in a child process and waits for its end; an
/// unexpected one is an error.
Status run_writer(Disks& disks, const std::string& directory, std::uint64_t seed);

}  // namespace oncelog::torture::disk
