// Small programs of file operations that show what survives a power loss.
#pragma once

#include <span>
#include <string>

#include "tools/torture/disk/folder.h"

namespace oncelog::torture::disk {

struct TableCase {
  const char* action;  ///< describes the operations before the power loss
  void (*prepare)(Folder& folder);
  void (*act)(Folder& folder);
  std::string (*look)(const Folder& folder);  ///< "new", "old", "EMPTY", ...
};

/// In the order of the table.
std::span<const TableCase> table_cases();

/// Compares a file with its old and new content: "new", "old", "EMPTY", "absent", "zeros", "torn"
/// (sectors of both), "old + zeros", "new + zeros" or "other".
std::string classify(const std::optional<std::string>& found, const std::string& before,
                     const std::string& after);

}  // namespace oncelog::torture::disk
