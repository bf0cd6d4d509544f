// Derives the options of recovery and of the producer state from those of a log.
#pragma once

#include <string>

#include "oncelog/log_options.h"

#include "index/producer_state.h"
#include "recovery/plan/recover.h"

namespace oncelog {

RecoverOptions recover_options_of(const LogOptions& options);
/// The defaults, with the stored settings that decide about transactions, if those can be read.
RecoverOptions offline_recover_options(FileSystem& files, const std::string& directory);
ProducerStateOptions producer_options_of(const LogOptions& options);

}  // namespace oncelog
