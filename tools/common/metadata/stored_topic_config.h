// Chooses among the copies of a topic's settings: its entry in oncelog.topics, and one in each log.
//
// The later copy wins. If the order is unknown, or partitions differ, the topic keeps every record
// that one of the copies keeps, and a note says so.
//
// THREADS  any thread. Calls block and modify no file.
#pragma once

#include <string>

#include "oncelog/file_system.h"
#include "oncelog/log_options.h"

#include "tools/common/metadata/topic_catalog.h"

namespace oncelog::tools {

/// Updates the entry of `topic`, and adds notes to the catalog. Only the first call for a topic has
/// an effect. `defaults` are the broker's.
/// Errors: kUnsupportedFormat if a later release wrote the settings of a partition.
Status reconcile_settings(FileSystem& files, TopicCatalog& catalog, const std::string& topic,
                          const LogOptions& defaults = {});

/// The library's defaults with the settings of `config` that it accepts.
LogOptions library_options_of(const TopicConfig& config);

}  // namespace oncelog::tools
