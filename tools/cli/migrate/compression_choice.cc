// Predicts librdkafka's and the broker's batch sizes with oncelog's own codecs.
//
// If a record does not fit with the source's codec, gzip and zstd are tried at librdkafka's highest
// levels. If the topic names a codec, the broker would convert any other, so only the level rises.
#include "tools/cli/migrate/compression_choice.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "tools/cli/migrate/topic_rules.h"
#include "tools/common/text.h"

namespace oncelog::tools::migrate {
namespace {

constexpr int kGzipLevelMax = 9;
constexpr int kClientLevelMax = 12;

std::optional<Codec> codec_named(std::string_view name) {
  if (name == "uncompressed") return Codec::kNone;
  for (const Codec codec :
       {Codec::kNone, Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    if (name == to_string(codec)) return codec;
  }
  return std::nullopt;
}

std::optional<std::string_view> as_input(const OptionalBytes& bytes) {
  if (!bytes) return std::nullopt;
  return std::string_view(reinterpret_cast<const char*>(bytes->data()), bytes->size());
}

std::int64_t uncompressed_batch_bytes(const RecordView& record) {
  return record_bytes(record) + std::int64_t{kBatchHeaderBytes};
}

/// Other builds of a codec give other sizes: zlib hardly, and librdkafka's own snappy the most.
std::int64_t with_margin(std::int64_t bytes, Codec codec) {
  if (codec == Codec::kGzip) return bytes + bytes / 100 + 32;
  return bytes + bytes / (codec == Codec::kSnappy ? 4 : 10) + 64;
}

/// An upper estimate for a batch with only this record.
std::int64_t batch_bytes_under(Compression compression, const RecordView& record) {
  const std::int64_t uncompressed = uncompressed_batch_bytes(record);
  if (compression.codec == Codec::kNone) return uncompressed;
  constexpr int kLz4HighLevelMin = 3;
  if (compression.codec == Codec::kLz4 && compression.level < kLz4HighLevelMin)
    compression.level = 0;
  RecordInput input{0, as_input(record.key), as_input(record.value)};
  for (const RecordHeaderView& header : record.headers)
    input.headers.push_back({header.key, as_input(header.value)});
  RecordBatchBuilder batch({.codec = compression.codec, .compression_level = compression.level});
  batch.add(input);
  const std::int64_t incompressible = uncompressed + uncompressed / 128 + 64;
  return std::min(incompressible,
                  with_margin(std::ssize(std::move(batch).finish()), compression.codec));
}

/// The broker checks a batch as it arrives, and again if it converts it to the codec `stored`.
std::int64_t bytes_to_accept(const RecordView& record, Compression sent,
                             std::optional<Codec> stored) {
  const std::int64_t compressed = batch_bytes_under(sent, record);
  if (stored == sent.codec) return compressed;
  // librdkafka sends a batch uncompressed if that is smaller.
  const std::int64_t arriving = std::min(compressed, uncompressed_batch_bytes(record));
  return stored ? std::max(arriving, batch_bytes_under({*stored}, record)) : arriving;
}

struct LargestRecord {
  std::int64_t bytes = 0;
  TopicPartition partition;
  Offset offset = 0;
};

/// Considers only the records that might not fit.
Result<LargestRecord> find_largest(const std::vector<const SourceLog*>& logs,
                                   const Properties& topic, Compression sent) {
  const std::optional<Codec> stored = codec_named(value_of(topic, "compression.type"));
  const std::int64_t safe_bytes = stored.value_or(Codec::kNone) == Codec::kNone
                                      ? batch_limit_of(topic)
                                      : safe_batch_bytes_of(topic);
  LargestRecord largest;
  for (const SourceLog* const log : logs) {
    if (log->committed.largest_bytes <= safe_bytes) continue;
    CommittedRecords records(*log);
    while (true) {
      ONCELOG_TRY_ASSIGN(const RecordView* const record, records.next());
      if (record == nullptr) break;
      if (uncompressed_batch_bytes(*record) <= safe_bytes) continue;
      const std::int64_t bytes = bytes_to_accept(*record, sent, stored);
      if (bytes > largest.bytes) largest = {bytes, log->name, record->offset};
    }
  }
  return largest;
}

}  // namespace

std::vector<Compression> compression_candidates(Codec of_source, const Properties& topic,
                                                const Properties& client,
                                                const std::vector<Codec>& available) {
  const int level = static_cast<int>(
      std::clamp<std::int64_t>(integer_of(client, "compression.level", 0), 0, kClientLevelMax));
  for (const char* const name : {"compression.type", "compression.codec"}) {
    if (const auto codec = codec_named(value_of(client, name))) return {{*codec, level}};
  }
  const std::optional<Codec> stored = codec_named(value_of(topic, "compression.type"));
  std::vector<Compression> out{
      {of_source, level}, {Codec::kGzip, kGzipLevelMax}, {Codec::kZstd, kClientLevelMax}};
  if (stored == Codec::kNone) {
    out.resize(1);
  } else if (stored) {  // the broker keeps a batch that already has this codec
    out = {{*stored, level}, {*stored, *stored == Codec::kGzip ? kGzipLevelMax : kClientLevelMax}};
  }
  std::erase_if(out, [&](const Compression& candidate) {
    return candidate.codec != Codec::kNone && std::ranges::count(available, candidate.codec) == 0;
  });
  if (out.empty()) out.emplace_back();
  return out;
}

Result<CompressionChoice> choose_compression(const std::vector<const SourceLog*>& logs,
                                             const Properties& topic,
                                             const std::vector<Compression>& candidates) {
  const std::int64_t limit = batch_limit_of(topic);
  LargestRecord best{INT64_MAX, {}};
  for (const Compression& candidate : candidates) {
    ONCELOG_TRY_ASSIGN(LargestRecord largest, find_largest(logs, topic, candidate));
    if (largest.bytes <= limit) return CompressionChoice{candidate, {}};
    if (largest.bytes < best.bytes) best = std::move(largest);
  }
  const char* const setting =
      integer_of(topic, "segment.bytes", 0) == limit ? "segment.bytes" : "max.message.bytes";
  return CompressionChoice{
      candidates.front(),
      text("{}: {}={} would reject the record at offset {}, which needs up to {} bytes",
           to_string(best.partition), setting, limit, best.offset, best.bytes)};
}

}  // namespace oncelog::tools::migrate
