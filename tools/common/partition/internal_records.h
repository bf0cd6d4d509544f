// Keys and values of Kafka's internal logs, decoded for `dump`.
#pragma once

#include <string_view>

#include "oncelog/record_batch.h"

#include "tools/common/json.h"

namespace oncelog::tools {

/// Adds "keyFields" and "valueFields" to the JSON of a record when its topic is an internal one
/// that is known here: objects with the names of Kafka's schemas; null for a null, an unknown
/// version and broken bytes, the latter two with the reason in "undecoded".
void add_internal_fields(std::string_view topic, const RecordView& record, Json& out);

}  // namespace oncelog::tools
