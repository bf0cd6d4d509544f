// Whether Kafka would refuse to start, and whether a journal is the reason.
#pragma once

#include <string>
#include <vector>

#include "oncelog/file_system.h"

namespace oncelog::torture::kafka {

/// Whether one of the data directories has a journal's guard. Without one, the segments alone must
/// hold every acknowledged record. A directory that cannot be listed has none.
bool has_journal_guard(FileSystem& files, const std::vector<std::string>& data_dirs);
/// Whether one of them has any guard.
bool keeps_kafka_out(FileSystem& files, const std::vector<std::string>& data_dirs);

}  // namespace oncelog::torture::kafka
