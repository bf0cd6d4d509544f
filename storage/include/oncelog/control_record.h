// Control records, such as transaction markers. They are never delivered to applications.
//
// FORMAT  the type is stored in the record's key; see docs/internals/file-formats.md#record-batch.
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <optional>

#include "oncelog/buffer.h"
#include "oncelog/record_batch.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

/// The type of a control record, as stored. Any other value decodes as kUnknown.
enum class ControlType : std::int16_t {
  kAbort = 0,
  kCommit = 1,
  kLeaderChange = 2,
  kSnapshotHeader = 3,
  kSnapshotFooter = 4,
  kKraftVersion = 5,
  kKraftVoters = 6,
  kUnknown = -1,
};

struct EndTxnMarker {
  ControlType type = ControlType::kAbort;  ///< kAbort or kCommit
  CoordinatorEpoch coordinator_epoch = 0;
};

/// Builds a transaction marker: an uncompressed 78-byte control batch with base offset 0. Append it
/// with AppendOrigin::kCoordinator to end the producer's transaction.
/// REQUIRES: the type is kAbort or kCommit.
Buffer make_end_txn_marker(const ProducerIdentity& producer, const EndTxnMarker& marker,
                           TimestampMs timestamp);

/// Decodes the key of a control record.
///
/// Errors:
/// - kInvalidRecord: the key is shorter than 4 bytes or has a negative version.
Result<ControlType> decode_control_type(OptionalBytes key);
/// Decodes a transaction marker. Returns nullopt for other control records.
///
/// Errors:
/// - kInvalidRecord: the key or value is too short or has a negative version.
Result<std::optional<EndTxnMarker>> decode_end_txn_marker(const RecordView& record);

}  // namespace oncelog
