// Derives the options of recovery and of the producer state from those of a log.
#pragma once

#include "oncelog/log_options.h"

#include "index/producer_state.h"
#include "recovery/plan/recover.h"

namespace oncelog {

RecoverOptions recover_options_of(const LogOptions& options);
ProducerStateOptions producer_options_of(const LogOptions& options);

}  // namespace oncelog
