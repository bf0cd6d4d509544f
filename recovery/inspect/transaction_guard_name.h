// The name of the directory that stops Kafka while an interrupted transaction may be open.
#pragma once

#include <string_view>

namespace oncelog {

/// It starts with `kJournalGuard`, so that a store of any release skips it without a note. It lacks
/// the suffix of a shard, so that none takes it for the guard of a lost journal.
inline constexpr std::string_view kTransactionGuard = "run_oncelog_recover_first.transactions";

}  // namespace oncelog
