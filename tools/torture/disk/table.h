// Measures what a file system keeps of short sequences of file operations after a power loss.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <tuple>

#include "oncelog/result.h"

#include "tools/torture/disk/devices.h"
#include "tools/torture/disk/test_bed.h"

namespace oncelog::torture::disk {

struct TableCell {
  FileSystemKind file_system = FileSystemKind::kExt4;
  std::uint32_t number = 0;  ///< of the case
  std::string outcome;       ///< "new", or with counts "old 12, torn 8", most frequent first
  std::uint32_t writes = 0;  ///< of the device, for the program
  std::uint32_t flushes = 0;

  static auto fields(auto& self) {
    return std::tie(self.file_system, self.number, self.outcome, self.writes, self.flushes);
  }
};

/// Runs each case on a disk of its own, and checks 20 of its crash states.
Status measure_table(TestBed& bed, FileSystemKind kind,
                     const std::function<void(const TableCell&)>& sink);

}  // namespace oncelog::torture::disk
