// Opening and reading the transaction log.
#include "txn/coordinator/coordinator_state.h"

#include <algorithm>
#include <span>
#include <utility>

#include "storage/base/xxh3.h"
#include "storage/io/entropy.h"
#include "txn/records/name_partition.h"
#include "txn/store/internal_logs.h"

namespace oncelog {
namespace {

constexpr std::int64_t kPageBytes = 4 << 20;

Error invalid_record(const LogCore& log, Offset offset, const std::string& why) {
  return make_error(ErrorCode::kDamaged, "the transaction coordinator cannot start: " + why)
      .at(log.directory())
      .with_offset(offset);
}

class StateReader {
 public:
  StateReader(StateLog& state, std::int32_t partition, std::int32_t partitions)
      : state_(state), partition_(partition), partitions_(partitions) {}

  /// Replays the log from start to end. The last record of each key wins.
  Status read() {
    const LogCore& log = *state_.log;
    FetchRequest request;
    request.isolation = Isolation::kLogEnd;
    request.bytes_max = kPageBytes;
    request.verify_crc = true;
    FetchBuffer buffer;
    std::vector<Records> storage;
    const Offset end = log.view().offsets().written_end;
    request.offset = log.view().offsets().log_start;
    while (request.offset < end) {
      ONCELOG_TRY_ASSIGN(const FetchPage page, log.fetch(request, buffer));
      ONCELOG_TRY_ASSIGN(
          const std::vector<VisibleRecord> records,
          visible_records(page, request.offset, Isolation::kReadUncommitted, storage));
      for (const VisibleRecord& visible : records)
        ONCELOG_TRY(apply(visible.record));
      // Compaction may have removed the last batches, so a fetch below `end` can make no progress.
      if (page.next_offset <= request.offset) break;
      request.offset = page.next_offset;
    }
    return {};
  }
  ProducerId last_producer_id() const { return last_producer_id_; }

 private:
  Status apply(const RecordView& record) {
    const LogCore& log = *state_.log;
    if (!record.key) return invalid_record(log, record.offset, "a record has no key");
    Result<std::string> id = decode_txn_log_key(*record.key);
    if (!id.ok()) {
      // Kafka skips unknown key versions, which are reserved for other record types.
      if (id.error().code == ErrorCode::kUnsupportedFormat) return {};
      return invalid_record(log, record.offset, id.error().message);
    }
    if (partition_of_name(*id, partitions_) != partition_) {
      return make_error(ErrorCode::kInvalidArgument,
                        "wrong partition count " + std::to_string(partitions_) +
                            " for __transaction_state: transactional id \"" + *id +
                            "\" is stored in partition " + std::to_string(partition_))
          .at(log.directory())
          .with_offset(record.offset);
    }
    if (!record.value) {
      state_.txns.erase(*id);
      return {};
    }
    Result<TxnLogValue> value = decode_txn_log_value(*record.value);
    if (!value.ok()) return invalid_record(log, record.offset, value.error().message);
    const bool is_stored_state = value->state <= TransactionState::kCompleteAbort;
    if (!is_stored_state || value->producer_id < 0 || value->producer_epoch < 0) {
      return invalid_record(log, record.offset,
                            "invalid state for transactional id \"" + *id + '"');
    }
    if (*id == kProducerIdsKey) {
      last_producer_id_ = std::max(last_producer_id_, value->producer_id - 1);
      return {};
    }
    last_producer_id_ = std::max({last_producer_id_, value->producer_id, value->next_producer_id});
    TxnMetadata& txn = state_.txns[*id];
    txn.transactional_id = std::move(*id);
    txn.partition = partition_;
    txn.record = std::move(*value);
    return {};
  }

  StateLog& state_;
  std::int32_t partition_;
  std::int32_t partitions_;
  ProducerId last_producer_id_ = kNoProducerId;
};

/// Deterministic in the simulator, where it depends only on the clock and the directory.
std::uint64_t random_for_producer_ids(Io& io, std::string seed) {
  seed += std::to_string(io.clock().wall_ms());
  seed += std::to_string(io.clock().monotonic_ns());
  if (io.has_threads()) seed += system_entropy();
  return xxh3_64(std::as_bytes(std::span(seed)));
}

}  // namespace

Result<LoadedState> load_coordinator_state(StoreCore& store, const CoordinatorOptions& options) {
  const std::int32_t partitions = options.partitions;
  LoadedState loaded;
  loaded.logs = std::vector<StateLog>(static_cast<std::size_t>(partitions));
  const Status opened = open_internal_logs(
      store, kTransactionLogTopic, partitions, options.log_config,
      [&](const std::shared_ptr<LogCore>& log) -> Status {
        const std::int32_t partition = log->name().partition;
        StateLog& state = loaded.logs[static_cast<std::size_t>(partition)];
        state.log = log;
        StateReader reader(state, partition, partitions);
        ONCELOG_TRY(reader.read());
        loaded.last_producer_id = std::max(loaded.last_producer_id, reader.last_producer_id());
        return {};
      });
  if (!opened.ok()) return opened.error();
  loaded.random = random_for_producer_ids(store.shard().io(), loaded.logs.front().log->directory());
  return loaded;
}

}  // namespace oncelog
