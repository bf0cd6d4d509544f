// What request handlers ask about the group and transaction coordinators, on a single node and in a
// cluster.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/log.h"
#include "oncelog/offset_store.h"
#include "oncelog/result.h"
#include "oncelog/transaction_coordinator.h"
#include "oncelog/types.h"

#include "tools/broker/net/loop.h"
#include "tools/broker/protocol/errors.h"

namespace oncelog::tools::broker {

class Groups;

/// Numbered as in FindCoordinator. Only Java brokers coordinate share partitions; a member can
/// `find` them.
enum class KeyType : std::uint8_t { kGroup = 0, kTransaction = 1, kSharePartition = 2 };

struct FoundCoordinator {
  KafkaError error = KafkaError::kNone;
  std::int32_t node = -1;
  std::string message = {};  ///< explains `error`
};

/// A transactional batch that is about to be appended to a partition that this broker leads.
struct TransactionalWrite {
  TopicPartition partition;
  std::shared_ptr<Log> log;
  ProducerIdentity producer = {};
  Sequence first_sequence = 0;
};

/// THREADS  the loop's, except for `close`, which blocks.
class Coordination {
 public:
  using Guards = std::vector<Result<VerificationToken>>;

  Coordination() = default;
  Coordination(const Coordination&) = delete;
  Coordination& operator=(const Coordination&) = delete;
  virtual ~Coordination() = default;

  /// The broker that coordinates `key`. Starts creating the internal topic if it is missing.
  virtual FoundCoordinator find(KeyType type, const std::string& key) = 0;
  /// kNone if this broker coordinates `key` now. Otherwise NOT_COORDINATOR,
  /// COORDINATOR_LOAD_IN_PROGRESS or COORDINATOR_NOT_AVAILABLE.
  virtual KafkaError check(KeyType type, const std::string& key) = 0;
  /// Like `check`, for a request that lists the keys of this broker.
  virtual KafkaError check_listing(KeyType type) const = 0;

  /// The number of internal partitions over which keys are spread; 0 while the topic is missing. As
  /// in
  /// Kafka, partitions that are added while the broker runs do not count.
  virtual std::int32_t partition_count(KeyType type) = 0;

  /// Allocates the id of an idempotent producer, which needs no coordinator.
  virtual void init_idempotent_producer(const InitProducer& request,
                                        std::function<void(Result<ProducerIdentity>)> done) = 0;

  /// Verifies `writes` with the coordinator of `transactional_id`; transaction version 2 also adds
  /// their partitions. `done` gets one AppendOptions::guard per write, in a later task of `loop`,
  /// which is the caller's and may be any.
  /// Errors: those of TransactionCoordinator::begin_write. An unreachable coordinator gives
  /// kCoordinatorNotAvailable.
  virtual void begin_writes(Loop& loop, const std::string& transactional_id,
                            int transaction_version, std::vector<TransactionalWrite> writes,
                            std::function<void(Guards)> done) = 0;

  /// The coordinators. Each can be null, except while `check` returns kNone for a key of its type.
  /// Those of a single node never change, so any loop may get them.
  virtual TransactionCoordinator* transactions() const = 0;
  virtual Groups* groups() const = 0;
  virtual std::shared_ptr<OffsetStore> offsets() const = 0;
  bool has_coordinators() const { return transactions() != nullptr && groups() != nullptr; }

  /// Call before the store closes. Errors: those of TransactionCoordinator::close.
  virtual Status close() = 0;
};

}  // namespace oncelog::tools::broker
