// Walking segments and describing their batches and records.
#include "tools/common/partition/dump_batches.h"

#include <algorithm>
#include <string_view>

#include "oncelog/control_record.h"

#include "storage/base/base64.h"
#include "tools/common/partition/internal_records.h"

namespace oncelog::tools {
namespace {

std::string_view control_name(ControlType type) {
  switch (type) {
    case ControlType::kAbort:
      return "ABORT";
    case ControlType::kCommit:
      return "COMMIT";
    case ControlType::kLeaderChange:
      return "LEADER_CHANGE";
    case ControlType::kSnapshotHeader:
      return "SNAPSHOT_HEADER";
    case ControlType::kSnapshotFooter:
      return "SNAPSHOT_FOOTER";
    case ControlType::kKraftVersion:
      return "KRAFT_VERSION";
    case ControlType::kKraftVoters:
      return "KRAFT_VOTERS";
    case ControlType::kUnknown:
      break;
  }
  return "UNKNOWN";
}

Json bytes_json(const OptionalBytes& bytes, bool as_utf8) {
  if (bytes && as_utf8)
    return std::string_view(reinterpret_cast<const char*>(bytes->data()), bytes->size());
  return bytes ? Json(encode_base64(*bytes)) : Json();
}

std::string codec_name(const BatchHeader& header) {
  const bool known = header.codec_bits() <= static_cast<int>(Codec::kZstd);
  return known ? std::string(to_string(static_cast<Codec>(header.codec_bits()))) : "unknown";
}

std::string_view timestamp_type_name(const BatchHeader& header) {
  if (header.magic == 0) return "NoTimestampType";
  return header.timestamp_type() == TimestampType::kLogAppendTime ? "LogAppendTime" : "CreateTime";
}

/// What every magic has.
Json common_fields(Offset segment, const SegmentBatch& batch) {
  const BatchHeader& header = batch.header;
  return Json::object({{"segment", segment},
                       {"position", batch.position},
                       {"sizeInBytes", header.size_bytes()},
                       {"magic", header.magic},
                       {"baseOffset", header.base_offset},
                       {"lastOffset", header.last_offset()},
                       {"count", header.record_count},
                       {"crc", header.crc},
                       {"codec", codec_name(header)},
                       {"timestampType", timestamp_type_name(header)}});
}

/// Type and coordinator epoch of a control batch; null where the batch has none.
struct ControlFields {
  Json type;
  Json coordinator_epoch;
};

ControlFields control_fields(const BatchHeader& header, const Result<Records>& records) {
  ControlFields out;
  if (!header.is_control() || !records.ok() || records->records.empty()) return out;
  const RecordView& first = records->records.front();
  const auto type = decode_control_type(first.key);
  if (!type.ok()) return out;
  out.type = control_name(*type);
  const auto marker = decode_end_txn_marker(first);
  if (marker.ok() && *marker) out.coordinator_epoch = (*marker)->coordinator_epoch;
  return out;
}

Json batch_json(Offset segment, const SegmentBatch& batch, const Result<Records>& records) {
  const BatchHeader& header = batch.header;
  Json out = common_fields(segment, batch);
  if (header.magic < 2) {
    out.set("maxTimestamp", header.max_timestamp);
    return out;
  }
  ControlFields control = control_fields(header, records);
  out.set("attributes", header.attributes & 0xff);
  out.set("lastOffsetDelta", header.last_offset_delta);
  out.set("baseTimestamp", header.base_timestamp);
  out.set("maxTimestamp", header.max_timestamp);
  out.set("partitionLeaderEpoch", header.leader_epoch);
  out.set("producerId", header.producer_id);
  out.set("producerEpoch", header.producer_epoch);
  out.set("baseSequence", header.base_sequence);
  out.set("lastSequence", header.last_sequence());
  out.set("isTransactional", header.is_transactional());
  out.set("isControl", header.is_control());
  out.set("controlType", std::move(control.type));
  out.set("coordinatorEpoch", std::move(control.coordinator_epoch));
  out.set("deleteHorizonMs", header.has_delete_horizon() ? Json(header.base_timestamp) : Json());
  return out;
}

Json record_json(const BatchHeader& header, const RecordView& record, bool as_utf8) {
  Json::Array headers;
  for (const RecordHeaderView& one : record.headers)
    headers.push_back(Json::array({one.key, bytes_json(one.value, as_utf8)}));
  return Json::object({{"offset", record.offset},
                       {"timestamp", record.timestamp},
                       {"sequence", record.sequence},
                       {"key", bytes_json(record.key, as_utf8)},
                       {"value", bytes_json(record.value, as_utf8)},
                       {"headers", std::move(headers)},
                       {"batchBaseOffset", header.base_offset}});
}

std::string topic_of(const std::string& directory) {
  const auto name = parse_partition_name(directory.substr(directory.rfind('/') + 1));
  return name ? name->topic : std::string();
}

}  // namespace

Result<std::vector<PartitionFile>> DumpSource::list(FileSystem& files,
                                                    PartitionFileKind kind) const {
  if (!only) return list_partition_files(files, directory, kind);
  return std::vector<PartitionFile>(only->kind == kind ? 1 : 0, only->file);
}

BatchDump::BatchDump(FileSystem& files, DumpSource source, DumpFilter filter, RecordFormat format,
                     Progress& progress)
    : files_(files),
      source_(std::move(source)),
      format_(std::move(format)),
      progress_(progress),
      filter_(filter) {
  if (format_.topic.empty()) format_.topic = topic_of(source_.directory);
}

bool DumpFilter::takes_batch(const BatchHeader& header) const {
  if (producer_id && header.producer_id != *producer_id) return false;
  if (from && header.last_offset() < *from) return false;
  if (to && header.base_offset >= *to) return false;
  // The batch's maximum bounds its records from above; nothing in the header does from below.
  return !from_time || header.max_timestamp >= *from_time;
}

bool DumpFilter::takes_record(const BatchHeader& header, const RecordView& record) const {
  if (producer_id && header.producer_id != *producer_id) return false;
  if (from && record.offset < *from) return false;
  if (to && record.offset >= *to) return false;
  if (from_time && record.timestamp < *from_time) return false;
  return !to_time || record.timestamp < *to_time;
}

Status BatchDump::walk(const Visit& on_batch, const Visit& on_record) {
  segments_.clear();
  unreadable_.clear();
  ONCELOG_TRY_ASSIGN(const auto logs, source_.list(files_, PartitionFileKind::kLog));
  Status first;
  for (const PartitionFile& log : logs) {
    if (!wanted_) break;
    Status walked = walk_segment(log, on_batch, on_record);
    const bool deleted = !walked.ok() && walked.error().code == ErrorCode::kNotFound;
    if (first.ok() && !deleted) first = std::move(walked);
  }
  return first.ok() ? over_limit_ : first;
}

Status BatchDump::walk_segment(const PartitionFile& log, const Visit& on_batch,
                               const Visit& on_record) {
  ONCELOG_TRY_ASSIGN(BatchScanner scanner, BatchScanner::open(files_, log));
  SegmentSummary summary{log.base_offset, log.size, 0, log.base_offset, kNoTimestamp};
  while (wanted_) {
    ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
    if (!batch) {
      const auto bad = scanner.invalid();
      if (!bad) break;
      unreadable_.push_back(
          {log.name(), bad->position, bad->what, bad->expected_offset, bad->zero_filled});
      if (bad->zero_filled) break;
      ONCELOG_TRY(scanner.skip_invalid().status());
      continue;
    }
    progress_.advance(batch->header.size_bytes());
    ++summary.batches;
    summary.next_offset = batch->header.next_offset();
    summary.largest_timestamp = std::max(summary.largest_timestamp, batch->header.max_timestamp);
    if (filter_.takes_batch(batch->header)) {
      wanted_ = visit_batch(log, *batch, on_batch, on_record);
    }
  }
  segments_.push_back(summary);
  return {};
}

bool BatchDump::visit_batch(const PartitionFile& log, const SegmentBatch& batch,
                            const Visit& on_batch, const Visit& on_record) {
  const BatchHeader& header = batch.header;
  const bool records_wanted = on_record != nullptr || header.is_control();
  Result<Records> records = Records{};
  if (records_wanted) records = batch.records();
  if (!records.ok() && !exceeds_decode_limit(records.error())) {
    unreadable_.push_back(
        {log.name(), batch.position, records.error().message, header.base_offset});
  } else if (!records.ok() && over_limit_.ok()) {
    over_limit_ = make_error(ErrorCode::kMessageTooLarge, records.error().message)
                      .at(log.path, batch.position);
  }
  if (on_batch && !on_batch(batch_json(log.base_offset, batch, records))) return false;
  if (!on_record || !records.ok()) return true;
  return std::all_of(records->records.begin(), records->records.end(), [&](const RecordView& one) {
    if (!filter_.takes_record(header, one)) return true;
    Json record = record_json(header, one, format_.text);
    if (!header.is_control()) add_internal_fields(format_.topic, one, record);
    return on_record(record);
  });
}

}  // namespace oncelog::tools
