// Draws and builds them.
#include "tools/torture/producers/reused_batch.h"

#include <cstdint>
#include <utility>

#include "tools/torture/store/store_swarm.h"

namespace oncelog::torture {
namespace {

void change_record(RecordInput& record, sim::Random& random) {
  switch (random.below(4)) {
    case 0:
      record.key = "another key";
      break;
    case 1:
      record.value = "another value";
      break;
    case 2:
      record.value.reset();
      break;
    default:
      record.headers.push_back({"another header"});
  }
}

}  // namespace

Offset draw_cached_batch(const LogState& state, sim::Random& random) {
  if (state.producers.empty()) return kNoOffset;
  const auto& batches = state.producers[random.below(state.producers.size())].batches;
  if (batches.empty()) return kNoOffset;
  std::size_t i = batches.size() - 1;
  while (i > 0 && batches[i - 1].last_sequence + 1 == batches[i].first_sequence &&
         random.percent(40))
    --i;
  return batches[i].last_offset;
}

Result<bool> is_stored_whole(Log& log, const BatchHeader& header) {
  if (header.last_offset() < log.offsets().log_start) return false;
  FetchBuffer buffer;
  ONCELOG_TRY_ASSIGN(const FetchPage page, log.fetch({.offset = header.last_offset()}, buffer));
  if (page.batches().empty()) return false;
  const BatchHeader& found = page.batches().front().header();
  return found.base_offset == header.base_offset && found.record_count == header.record_count;
}

Buffer rebuild_batch(std::span<const std::byte> original, bool keeps_records, TimestampMs now_ms,
                     sim::Random& random) {
  const RecordBatchView batch = RecordBatchView::parse(original).value();
  const BatchHeader& header = batch.header();
  RecordBatchBuilder builder(
      {.producer = {header.producer_id, header.producer_epoch},
       .base_sequence = header.base_sequence,
       .transactional = header.is_transactional(),
       .codec = store_level::one_of(random, {Codec::kNone, Codec::kLz4, Codec::kZstd})});
  const Records stored = read_records(batch).value();
  const std::uint64_t changed = random.below(stored.records.size());
  for (std::size_t i = 0; i < stored.records.size(); ++i) {
    RecordInput record = stored.records[i].to_input();
    record.timestamp_ms = now_ms;
    if (!keeps_records && i == changed) change_record(record, random);
    builder.add(record);
  }
  return std::move(builder).finish();
}

}  // namespace oncelog::torture
