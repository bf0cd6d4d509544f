// Open transactions as JSON, for `explain-lso` and `view`.
#pragma once

#include <cstdint>
#include <string_view>

#include "oncelog/lso_explanation.h"

#include "tools/common/json.h"
#include "tools/common/partition/coordinator_view.h"

namespace oncelog::tools {

std::string_view marker_name(ControlType type);
/// Since the last write; -1 when that is not known.
std::int64_t age_ms(const OpenTxnDetails& txn, TimestampMs now_ms);
Json open_txn_json(const OpenTxnDetails& txn, const TxnDiagnosis& diagnosis, TimestampMs now_ms);

}  // namespace oncelog::tools
