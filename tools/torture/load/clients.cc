// Building batches, and keeping count of sequences.
#include "tools/torture/load/clients.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "oncelog/control_record.h"
#include "oncelog/record_batch.h"

namespace oncelog::torture {
namespace {

constexpr ProducerId kFirstIdempotent = 100;
constexpr ProducerId kFirstTransactional = 200;
constexpr Sequence kLateSequence = std::numeric_limits<Sequence>::max() - 6;

Sequence after(Sequence base, std::int64_t records) {
  constexpr std::int64_t kSequences = std::int64_t{1} << 31;
  return static_cast<Sequence>((base + records) % kSequences);
}

}  // namespace

void Stream::remember(SentCopy copy) {
  recent.push_back(std::move(copy));
  if (recent.size() > kRecentMax) recent.pop_front();
}

SentCopy* Stream::find(BatchNumber batch) {
  const auto found = std::find_if(recent.begin(), recent.end(),
                                  [&](const SentCopy& copy) { return copy.batch == batch; });
  return found == recent.end() ? nullptr : &*found;
}

Clients::Clients(const Swarm& swarm) : swarm_(swarm) {
  const auto add = [&](ProducerId id, bool transactional) {
    ClientProducer producer;
    producer.id = id;
    producer.transactional = transactional;
    producer.streams.resize(swarm_.logs.size());
    for (Stream& stream : producer.streams)
      stream.next = first_sequence();
    producers_.push_back(std::move(producer));
  };
  for (std::size_t i = 0; i < swarm_.idempotent; ++i)
    add(kFirstIdempotent + static_cast<ProducerId>(i), false);
  for (std::size_t i = 0; i < swarm_.transactional; ++i)
    add(kFirstTransactional + static_cast<ProducerId>(i), true);
}

Sequence Clients::first_sequence() const {
  return swarm_.late_sequences ? kLateSequence : 0;
}

Buffer Clients::build(const ClientProducer* producer, ProducerEpoch epoch, Sequence sequence,
                      sim::Random& random, TimestampMs now_ms) {
  RecordBatchOptions options;
  if (producer != nullptr) {
    options.producer = {producer->id, epoch};
    options.base_sequence = sequence;
    options.transactional = producer->transactional;
  }
  options.codec = swarm_.codecs[random.below(swarm_.codecs.size())];
  RecordBatchBuilder batch(options);
  const std::string key = 'k' + std::to_string(key_of(options.producer.id));
  const std::uint64_t records = 1 + random.below(static_cast<std::uint64_t>(swarm_.records_max));
  for (std::uint64_t i = 0; i < records; ++i) {
    std::string value = std::to_string(swarm_.seed) + ':' + std::to_string(++counter_) + ' ';
    value.append(random.below(swarm_.value_bytes_max), 'x');
    batch.add({.timestamp_ms = now_ms + static_cast<TimestampMs>(i), .key = key, .value = value});
  }
  return std::move(batch).finish();
}

Buffer Clients::next_batch(ClientProducer& producer, LogNumber log, sim::Random& random,
                           TimestampMs now_ms) {
  Stream& stream = producer.streams[log];
  if (stream.epoch != producer.epoch) {
    // A log that does not know the producer takes any sequence, a new epoch begins at 0.
    stream.next = stream.epoch == kNoProducerEpoch ? first_sequence() : 0;
    stream.epoch = producer.epoch;
  }
  Buffer bytes = build(&producer, producer.epoch, stream.next, random, now_ms);
  const auto view = RecordBatchView::parse(bytes.bytes());
  stream.next = after(stream.next, view->header().record_count);
  stream.open_txn = producer.transactional;
  return bytes;
}

Buffer Clients::batch_of(const ClientProducer& producer, ProducerEpoch epoch, Sequence sequence,
                         sim::Random& random, TimestampMs now_ms) {
  return build(&producer, epoch, sequence, random, now_ms);
}

Buffer Clients::plain_batch(sim::Random& random, TimestampMs now_ms) {
  return build(nullptr, kNoProducerEpoch, kNoSequence, random, now_ms);
}

Buffer Clients::marker(const ClientProducer& producer, const MarkerFields& fields,
                       TimestampMs now_ms) {
  last_marker_ms_ = std::max(now_ms, last_marker_ms_ + 1);
  const EndTxnMarker marker{fields.commit ? ControlType::kCommit : ControlType::kAbort,
                            coordinator_epoch_ - fields.coordinators_back};
  return make_end_txn_marker({producer.id, fields.epoch}, marker, last_marker_ms_);
}

void Clients::restore(std::uint64_t generation, CoordinatorEpoch coordinator_epoch,
                      TimestampMs last_marker_ms) {
  counter_ = generation << 32U;
  coordinator_epoch_ = std::max(coordinator_epoch_, coordinator_epoch);
  last_marker_ms_ = std::max(last_marker_ms_, last_marker_ms);
}

ClientProducer* Clients::find(ProducerId id) {
  const auto found =
      std::find_if(producers_.begin(), producers_.end(),
                   [id](const ClientProducer& producer) { return producer.id == id; });
  return found == producers_.end() ? nullptr : &*found;
}

void Clients::resume(LogNumber log, const LogState& state) {
  for (ClientProducer& producer : producers_) {
    Stream& stream = producer.streams[log];
    stream.epoch = kNoProducerEpoch;
    stream.next = first_sequence();
    stream.open_txn = false;
    Offset last_known = kNoOffset;
    for (const ProducerInfo& info : state.producers) {
      if (info.producer_id != producer.id) continue;
      if (!info.batches.empty()) last_known = info.batches.back().last_offset;
      producer.epoch = std::max(producer.epoch, info.epoch);
      stream.epoch = info.epoch;
      stream.next = info.batches.empty() ? 0 : after(info.batches.back().last_sequence, 1);
      stream.open_txn = info.txn_first_offset != kNoOffset;
    }
    // A batch that was lost or truncated is no longer a duplicate when it is retried.
    for (SentCopy& copy : stream.recent) {
      if (copy.offset > last_known) copy.offset = kNoOffset;
    }
  }
}

}  // namespace oncelog::torture
