// The broker settings of tiered storage.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "oncelog/remote.h"
#include "oncelog/result.h"

#include "tools/broker/settings/bound_setting.h"
#include "tools/broker/settings/settings_reader.h"

namespace oncelog::tools::broker {

inline constexpr const char* kRemoteSystemEnable = "remote.log.storage.system.enable";

/// The numeric settings.
std::vector<BoundSetting> bind_remote_settings(RemoteOptions& options);
/// The others, which choose the bucket.
std::map<std::string, ConfigType> bucket_setting_types();
/// Whether `settings` have a bucket, and the name looks like one of its settings. It must not be
/// dropped as unsupported: without its endpoint, the requests would go to Amazon.
bool is_meant_for_bucket(const std::string& name,
                         const std::map<std::string, std::string>& settings);

/// Sets `options.store` if the settings enable tiered storage. Does not contact the bucket. Errors,
/// as from `setting_error`:
/// - kInvalidArgument: a value is malformed, or a member enables tiered storage without a URL.
Status apply_bucket_settings(RemoteOptions& options, SettingsReader& settings, bool in_cluster);

}  // namespace oncelog::tools::broker
