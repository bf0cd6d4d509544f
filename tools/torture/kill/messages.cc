// Frames' payloads.
#include "tools/torture/kill/messages.h"

#include "oncelog/record_batch.h"

#include "tools/torture/check/packed.h"

namespace oncelog::torture {

std::vector<std::byte> encode_copy(LogNumber log, const SentCopy& copy) {
  PackWriter out;
  out.value(log);
  out.value(copy.batch);
  out.raw(copy.bytes);
  return out.take();
}

std::pair<LogNumber, SentCopy> decode_copy(std::span<const std::byte> payload) {
  PackReader in(payload);
  const auto log = in.value<LogNumber>();
  SentCopy copy;
  copy.batch = in.value<BatchNumber>();
  const std::span<const std::byte> bytes = in.rest();
  copy.bytes.assign(bytes.begin(), bytes.end());
  if (const auto view = RecordBatchView::parse(bytes); view.ok()) {
    copy.epoch = view->header().producer_epoch;
    copy.base_sequence = view->header().base_sequence;
  }
  return {log, std::move(copy)};
}

std::vector<std::byte> encode_violation(const Violation& violation) {
  PackWriter out;
  out.value(violation.invariant);
  out.value(violation.log);
  out.text(violation.what);
  return out.take();
}

Violation decode_violation(std::span<const std::byte> payload) {
  PackReader in(payload);
  Violation violation;
  violation.invariant = in.value<Invariant>();
  violation.log = in.value<LogNumber>();
  violation.what = in.text();
  return violation;
}

std::vector<std::byte> encode_recovered(const Recovered& recovered) {
  PackWriter out;
  out.value(recovered.acknowledged_checked);
  out.value(recovered.segments_most);
  out.value(recovered.open_txn);
  out.value(recovered.logs.size());
  for (const RecoveredLog& log : recovered.logs) {
    out.value(log.open);
    out.value(log.log_start);
    out.value(log.log_end);
    out.value(log.high_watermark);
    out.value(log.last_stable);
    out.value(log.batches);
    out.value(log.index_forgot);
    out.value(log.forgotten.size());
    for (const Forgotten& forgotten : log.forgotten) {
      out.value(forgotten.producer);
      out.value(forgotten.below);
      out.value(forgotten.compacted.size());
      for (const Offset offset : forgotten.compacted)
        out.value(offset);
    }
  }
  return out.take();
}

Recovered decode_recovered(std::span<const std::byte> payload) {
  PackReader in(payload);
  Recovered out;
  out.acknowledged_checked = in.value<std::uint64_t>();
  out.segments_most = in.value<std::size_t>();
  out.open_txn = in.value<bool>();
  const auto logs = in.value<std::size_t>();
  for (std::size_t n = 0; n < logs; ++n) {
    RecoveredLog log;
    log.open = in.value<bool>();
    log.log_start = in.value<Offset>();
    log.log_end = in.value<Offset>();
    log.high_watermark = in.value<Offset>();
    log.last_stable = in.value<Offset>();
    log.batches = in.value<std::size_t>();
    log.index_forgot = in.value<bool>();
    const auto forgotten = in.value<std::size_t>();
    for (std::size_t i = 0; i < forgotten; ++i) {
      Forgotten& entry = log.forgotten.emplace_back();
      entry.producer = in.value<ProducerId>();
      entry.below = in.value<Offset>();
      entry.compacted.resize(in.value<std::size_t>());
      for (Offset& offset : entry.compacted)
        offset = in.value<Offset>();
    }
    out.logs.push_back(std::move(log));
  }
  return out;
}

}  // namespace oncelog::torture
