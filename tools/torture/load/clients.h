// The clients of the log workload: producers, their sequences on each log, and their recent
// batches.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <tuple>
#include <vector>

#include "oncelog/buffer.h"
#include "oncelog/log_state.h"
#include "oncelog/types.h"

#include "storage/sim/random.h"
#include "tools/torture/check/event.h"
#include "tools/torture/load/swarm.h"

namespace oncelog::torture {

/// A batch that a client may send again.
struct SentCopy {
  std::vector<std::byte> bytes;
  BatchNumber batch = 0;
  ProducerEpoch epoch = kNoProducerEpoch;
  Sequence base_sequence = kNoSequence;
  Offset offset = kNoOffset;  ///< kNoOffset unless it was acknowledged

  static auto fields(auto& self) {
    return std::tie(self.bytes, self.batch, self.epoch, self.base_sequence, self.offset);
  }
};

/// One producer on one log.
struct Stream {
  static constexpr std::size_t kRecentMax = 8;

  ProducerEpoch epoch = kNoProducerEpoch;  ///< of its last batch; none: the log may not know it
  Sequence next = 0;                       ///< of the next batch in that epoch
  bool open_txn = false;
  std::deque<SentCopy> recent;  ///< data batches, oldest first

  void remember(SentCopy copy);
  SentCopy* find(BatchNumber batch);
};

struct ClientProducer {
  ProducerId id = kNoProducerId;
  ProducerEpoch epoch = 0;
  bool transactional = false;
  std::vector<Stream> streams;  ///< by log
};

struct MarkerFields {
  ProducerEpoch epoch = 0;
  bool commit = false;
  CoordinatorEpoch coordinators_back = 0;  ///< 0: the current coordinator
};

class Clients {
 public:
  explicit Clients(const Swarm& swarm);

  std::vector<ClientProducer>& producers() { return producers_; }
  /// REQUIRES: the swarm has producers.
  ClientProducer& any(sim::Random& random) { return producers_[random.below(producers_.size())]; }
  /// A unique data batch. Advances the producer's sequence as if it were stored.
  Buffer next_batch(ClientProducer& producer, LogNumber log, sim::Random& random,
                    TimestampMs now_ms);
  /// The same with the given epoch and sequence. Advances nothing.
  Buffer batch_of(const ClientProducer& producer, ProducerEpoch epoch, Sequence sequence,
                  sim::Random& random, TimestampMs now_ms);
  Buffer plain_batch(sim::Random& random, TimestampMs now_ms);
  /// A unique marker.
  Buffer marker(const ClientProducer& producer, const MarkerFields& fields, TimestampMs now_ms);
  CoordinatorEpoch coordinator_epoch() const { return coordinator_epoch_; }
  /// Another coordinator takes over.
  void next_coordinator() { ++coordinator_epoch_; }
  /// Adopts the producers' epochs and sequences from `state`.
  void resume(LogNumber log, const LogState& state);
  /// Continues after the clients of a killed process. Batches differ between generations.
  void restore(std::uint64_t generation, CoordinatorEpoch coordinator_epoch,
               TimestampMs last_marker_ms);
  /// Null for an unknown producer.
  ClientProducer* find(ProducerId id);

 private:
  Buffer build(const ClientProducer* producer, ProducerEpoch epoch, Sequence sequence,
               sim::Random& random, TimestampMs now_ms);
  Sequence first_sequence() const;

  const Swarm& swarm_;
  std::vector<ClientProducer> producers_;
  std::uint64_t counter_ = 0;
  TimestampMs last_marker_ms_ = 0;
  CoordinatorEpoch coordinator_epoch_ = 5;
};

}  // namespace oncelog::torture
