// The part of the revisions of settings that only the engine uses.
#pragma once

#include "oncelog/log_settings.h"

namespace oncelog {

/// The history of settings that had `own`, and are replaced by a copy that has `given`.
SettingsHistory joined_revisions(SettingsHistory own, const SettingsHistory& given);

}  // namespace oncelog
