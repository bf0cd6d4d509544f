// Walking segments and describing their batches and records.
#include "tools/common/partition/dump_batches.h"

#include <algorithm>
#include <string_view>

#include "oncelog/control_record.h"

#include "storage/base/base64.h"
#include "tools/common/partition/internal_records.h"
#include "tools/common/partition/record_json.h"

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

void add_bytes_field(FieldWriter& fields, std::string_view name, const OptionalBytes& bytes,
                     BytesForm form) {
  if (!bytes) return fields.add(name, Json());
  if (form == BytesForm::kBase64) return fields.add_string(name, encode_base64(*bytes));
  fields.add_string(name, {reinterpret_cast<const char*>(bytes->data()), bytes->size()});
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
void add_common_fields(FieldWriter& fields, Offset segment, const SegmentBatch& batch) {
  const BatchHeader& header = batch.header;
  fields.add_integer("segment", segment);
  fields.add_integer("position", batch.position);
  fields.add_integer("sizeInBytes", header.size_bytes());
  fields.add_integer("magic", header.magic);
  fields.add_integer("baseOffset", header.base_offset);
  fields.add_integer("lastOffset", header.last_offset());
  fields.add_integer("count", header.record_count);
  fields.add_integer("crc", header.crc);
  fields.add_string("codec", codec_name(header));
  fields.add_string("timestampType", timestamp_type_name(header));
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

void add_batch_fields(FieldWriter fields, Offset segment, const SegmentBatch& batch,
                      const Result<Records>& records) {
  const BatchHeader& header = batch.header;
  add_common_fields(fields, segment, batch);
  if (header.magic < 2) return fields.add_integer("maxTimestamp", header.max_timestamp);
  const ControlFields control = control_fields(header, records);
  fields.add_integer("attributes", header.attributes & 0xff);
  fields.add_integer("lastOffsetDelta", header.last_offset_delta);
  fields.add_integer("baseTimestamp", header.base_timestamp);
  fields.add_integer("maxTimestamp", header.max_timestamp);
  fields.add_integer("partitionLeaderEpoch", header.leader_epoch);
  fields.add_integer("producerId", header.producer_id);
  fields.add_integer("producerEpoch", header.producer_epoch);
  fields.add_integer("baseSequence", header.base_sequence);
  fields.add_integer("lastSequence", header.last_sequence());
  fields.add("isTransactional", header.is_transactional());
  fields.add("isControl", header.is_control());
  fields.add("controlType", control.type);
  fields.add("coordinatorEpoch", control.coordinator_epoch);
  fields.add("deleteHorizonMs", header.has_delete_horizon() ? Json(header.base_timestamp) : Json());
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

void BatchDump::use_indexes(const OfflineLog* loaded) {
  if (!filter_.from && !filter_.to && !filter_.from_time) return;
  selection_ = BatchSelection{filter_.from.value_or(0), filter_.to.value_or(kUnlimited),
                              filter_.from_time.value_or(kNoTimestamp)};
  loaded_ = loaded;
}

Status BatchDump::walk(DocumentWriter& writer, Items items) {
  segments_.clear();
  unreadable_.clear();
  ONCELOG_TRY_ASSIGN(const auto logs, source_.list(files_, PartitionFileKind::kLog));
  Status first;
  for (const PartitionFile& log : logs) {
    if (!wanted_) break;
    Status walked = walk_segment(log, writer, items);
    const bool deleted = !walked.ok() && walked.error().code == ErrorCode::kNotFound;
    if (first.ok() && !deleted) first = std::move(walked);
  }
  return first.ok() ? over_limit_ : first;
}

Status BatchDump::walk_segment(const PartitionFile& log, DocumentWriter& writer, Items items) {
  ONCELOG_TRY_ASSIGN(SegmentFileScanner scanner, SegmentFileScanner::open(files_, log));
  if (selection_) ONCELOG_TRY(scanner.select(*selection_, loaded_));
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
    if (filter_.takes_batch(batch->header)) wanted_ = print_batch(log, *batch, writer, items);
  }
  summary.skipped_bytes = scanner.skipped_bytes();
  progress_.advance(summary.skipped_bytes);
  segments_.push_back(summary);
  return {};
}

bool BatchDump::print_batch(const PartitionFile& log, const SegmentBatch& batch,
                            DocumentWriter& writer, Items items) {
  const BatchHeader& header = batch.header;
  const bool records_wanted = items.records || header.is_control();
  Result<Records> records = Records{};
  if (records_wanted) records = batch.records();
  if (!records.ok() && !exceeds_decode_limit(records.error())) {
    unreadable_.push_back(
        {log.name(), batch.position, records.error().message, header.base_offset});
  } else if (!records.ok() && over_limit_.ok()) {
    over_limit_ = make_error(ErrorCode::kMessageTooLarge, records.error().message)
                      .at(log.path, batch.position);
  }
  if (items.batches) {
    add_batch_fields(writer.begin_item("batch"), log.base_offset, batch, records);
    if (!writer.end_item()) return false;
  }
  if (!items.records || !records.ok()) return true;
  return std::ranges::all_of(records->records, [&](const RecordView& record) {
    return !filter_.takes_record(header, record) || print_record(header, record, writer);
  });
}

bool BatchDump::print_record(const BatchHeader& header, const RecordView& record,
                             DocumentWriter& writer) {
  const BytesForm form = format_.text ? BytesForm::kText : BytesForm::kBase64;
  FieldWriter fields = writer.begin_item("record");
  fields.add_integer("offset", record.offset);
  fields.add_integer("timestamp", record.timestamp);
  fields.add_integer("sequence", record.sequence);
  add_bytes_field(fields, "key", record.key, form);
  add_bytes_field(fields, "value", record.value, form);
  headers_.clear();
  append_headers_json(headers_, record, BytesForm::kText, form);
  fields.add_json_text("headers", headers_);
  fields.add_integer("batchBaseOffset", header.base_offset);
  Json internal;
  if (!header.is_control()) add_internal_fields(format_.topic, record, internal);
  fields.add_all(internal);
  return writer.end_item();
}

}  // namespace oncelog::tools
