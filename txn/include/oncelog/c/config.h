// C API: settings by name.
// oncelog/c.h includes this file and gives the rules that all functions follow.
#pragma once

// NOLINTBEGIN(modernize-*,readability-identifier-naming): this is C.
#include "oncelog/c/error.h"

#ifdef __cplusplus
extern "C" {
#endif

/// Settings by name; see docs/c-api.md#configuration. The function that receives a configuration
/// rejects unknown names and invalid values. Threads can share it while none modifies it.
typedef struct oncelog_config oncelog_config;

oncelog_error* oncelog_config_new(oncelog_config** config);
/// Adds or replaces a setting.
oncelog_error* oncelog_config_set(oncelog_config* config, const char* name, const char* value);
void oncelog_config_free(oncelog_config* config);

#ifdef __cplusplus
}
#endif
// NOLINTEND(modernize-*,readability-identifier-naming)
