// Exports the history of a failed crash state as JSON lines.
#pragma once

#include <string>

#include "oncelog/result.h"

#include "tools/torture/disk/recording.h"
#include "tools/torture/disk/report.h"

namespace oncelog::torture::disk {

/// Writes the events up to the failure's first power loss to the existing file at `path`, unless
/// another process has already written to it.
/// Errors: kIo.
Status export_first_history(const std::string& path, const Recording& recording,
                            const Failure& failure);

}  // namespace oncelog::torture::disk
