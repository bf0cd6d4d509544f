// Permanently removes a lost data directory from the store.
//
// THREADS  any thread outside a callback; blocks.
#pragma once

#include <string>

#include "oncelog/io.h"
#include "oncelog/result.h"

#include "txn/store/data_dir_set.h"
#include "txn/store/log_registry.h"

namespace oncelog {

/// Errors: see Store::retire_data_dir.
Status retire_directory(Io& io, DataDirSet& directories, LogRegistry& registry,
                        const std::string& path);

}  // namespace oncelog
