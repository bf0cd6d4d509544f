// The transaction guard: an empty directory that stops Kafka once a tool has replayed the journal,
// and so removed its guard, while a `Producer`'s interrupted transaction may be open. See
// docs/internals/journal.md#the-transaction-guard.
//
// THREADS  any thread outside a callback. Calls block.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog {

class Store;
class StoreCore;

enum class GuardFor : std::uint8_t { kReplay, kCopy };

/// Whether one of the data directories has the guard, or needs it when their journals are replayed.
/// It also does if that cannot be ruled out. Modifies nothing. For a replay in place, it syncs the
/// records of __transaction_state that make the guard unnecessary.
bool needs_transaction_guard(FileSystem& files, const std::vector<std::string>& data_dirs,
                             GuardFor target);
/// Succeeds if it exists. The caller syncs the data directory.
Status create_transaction_guard(FileSystem& files, const std::string& data_dir);

bool has_transaction_guard(StoreCore& store);
/// Durably removes it from the data directories that have it.
/// REQUIRES: Kafka would end every open transaction, also after a power loss.
Status remove_transaction_guard(StoreCore& store);
/// The same for a coordinator that has started. It flushes the open logs, and fails unless the
/// whole store is readable and __transaction_state lists every interrupted transaction.
Status remove_transaction_guard_if_listed(Store& store);

}  // namespace oncelog
