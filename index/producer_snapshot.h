// Producer state snapshots, format version 1.
//
// FORMAT  Version, CRC-32C, count, then a 46-byte entry per producer with its last batch
// (docs/internals/file-formats.md#kafkas-files). A snapshot named N covers the offsets below N.
#pragma once

#include <cstddef>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "index/producer_copy.h"
#include "index/producer_state.h"

namespace oncelog {

inline constexpr std::size_t kSnapshotEntryBytes = 46;

using ProducerList = std::vector<std::pair<ProducerId, ProducerEntry>>;

/// A copy of the producer table, sorted by id, with all cached batches.
ProducerList list_producers(const ProducerState& state);
ProducerList list_producers(const ProducerCopy& producers);
/// REQUIRES: the list is sorted by id.
std::optional<ProducerEntry> find_producer(const ProducerList& producers, ProducerId id);
std::vector<OngoingTxn> open_transactions_of(const ProducerList& producers);
/// The inverse of `list_producers`. `end` is the offset of the state.
ProducerState restore_producers(const ProducerList& producers, Offset end,
                                const ProducerStateOptions& options = {});

/// Returns kDamaged if the entries are invalid for a state that covers the offsets below `end`: a
/// batch or open transaction at or above `end`, a negative number, or a duplicate producer id or
/// transaction start.
Status check_producers(const ProducerList& producers, Offset end);

/// Sorts entries by producer id, so that equal states give equal bytes. A producer without a batch
/// is included, because its state may consist of only a marker or an open transaction.
std::vector<std::byte> encode_producer_snapshot(const ProducerState& state);
std::vector<std::byte> encode_producer_snapshot(const ProducerCopy& producers);

/// Returns kDamaged with the byte position if the version, CRC, count or size is wrong, or if
/// `check_producers` rejects an entry. `end` is the offset in the snapshot's name. Never allocates
/// by the claimed count. An entry has at most one batch, which takes the producer's last timestamp.
Result<ProducerList> decode_producer_snapshot(std::span<const std::byte> bytes,
                                              Offset end = std::numeric_limits<Offset>::max());

/// Reads and decodes a snapshot file, and also returns I/O errors. A large file is read only if its
/// size matches its entry count.
Result<ProducerList> load_producer_snapshot(FileSystem& files, const std::string& path, Offset end);

}  // namespace oncelog
