// Prepares a copy of the source whose partition directories can join a Kafka cluster.
//
// Offsets are unchanged. Open transactions are ended, producer ids that a cluster could allocate
// are renumbered, and leader epochs are reset to 0. See
// docs/guides/migration.md#move-by-files for the layout.
#pragma once

#include <string>

#include "tools/cli/migrate/source.h"

namespace oncelog::tools::migrate {

/// Refuses malformed topic settings, and retention that would delete the exported records.
Status check_export_config(const Source& source, TimestampMs now, Findings& findings);

/// `destination` is an absolute path that does not exist. It appears atomically and durably.
Status export_files(FileSystem& files, const Source& source, const std::string& destination,
                    TimestampMs now);

}  // namespace oncelog::tools::migrate
