// The conditions under which a topic holds exactly a table's committed state.
#include "txn/client/table_changelog.h"

#include "oncelog/consumer.h"

#include "recovery/inspect/table_marks.h"
#include "txn/client/table_losses.h"
#include "txn/records/internal_records.h"
#include "txn/shard/shard_calls.h"
#include "txn/store/store_core.h"

namespace oncelog {
namespace {

Status check_changelog_policy(const std::string& topic, const LogOptions& options) {
  if (options.cleanup_compact && !options.cleanup_delete) return {};
  return make_error(
             ErrorCode::kPolicyViolation,
             "a table needs cleanup.policy=compact, but the topic has \"" +
                 stored_config(options).at("cleanup.policy") +
                 "\"; name a topic that does not exist and is not listed, and the table creates it")
      .at(topic);
}

Status refuse_undecided_changelog(const Backend& backend, const TopicPartition& name,
                                  const OpenTxnInfo& open) {
  ONCELOG_TRY_ASSIGN(const TransactionSummary summary, backend.coordinator->summarize());
  std::string owner = "producer " + std::to_string(open.producer_id);
  std::string advice = "is open; if a retry fails too, end it with `oncelog abort-txn`";
  for (const TransactionInfo& txn : summary.unfinished) {
    if (txn.identity.id != open.producer_id) continue;
    owner = '"' + txn.transactional_id + '"';
    advice = txn.prepared ? "is prepared; call complete on a producer with that id"
                          : "is open; end it, or open a producer with that id to abort it";
  }
  return make_error(ErrorCode::kConcurrentTransactions,
                    "cannot restore the table, because a transaction of " + owner + ' ' + advice)
      .at(to_string(name))
      .with_offset(open.first_offset);
}

}  // namespace

Result<std::shared_ptr<LogCore>> open_changelog(Store& store, const std::string& topic) {
  ONCELOG_TRY(check_not_internal(topic));
  StoreCore& core = *StoreCore::of(store);
  const TopicPartition name{topic, 0};
  const Result<std::int32_t> count = core.partition_count(topic);
  if (count.ok() && *count != 1) {
    return make_error(ErrorCode::kInvalidArgument,
                      "a table needs one partition, but the topic has " + std::to_string(*count))
        .at(topic);
  }
  if (!count.ok()) {
    // Tombstones, markers, recent records and replaced files would otherwise outweigh the state. A
    // broker's defaults replace only the settings that are not named.
    ONCELOG_TRY(store.open_log_with(name, {.config = {{"cleanup.policy", "compact"},
                                                      {"delete.retention.ms", "0"},
                                                      {"file.delete.delay.ms", "0"},
                                                      {"min.compaction.lag.ms", "0"}}}));
  } else if (core.find_unborrowed(name).open == nullptr) {
    ONCELOG_TRY_ASSIGN(const std::optional<LogSettings> stored, core.find_settings(name));
    if (!stored) {
      return make_error(ErrorCode::kPolicyViolation,
                        "the topic has no stored settings; if it is a changelog, list it with "
                        "cleanup.policy=compact when opening the backend")
          .at(topic);
    }
    ONCELOG_TRY(check_changelog_policy(topic, stored->options));
    ONCELOG_TRY(store.open_log_with(name, {}));
  }
  std::shared_ptr<LogCore> log = core.find(name).open;
  if (log == nullptr) return make_error(ErrorCode::kNotOpen, "the log was closed").at(topic);
  if (const Status suits = check_changelog_policy(topic, log->options()); !suits.ok()) {
    // If the policy was lost with the directory, that loss is the cause.
    const auto marks = TableMarks::load(core.shard().io().files(), log->directory());
    if (!marks.ok() || !marks->is_recreated) return suits.error();
    ONCELOG_TRY(check_changelog_is_whole(core, log));
    return suits.error();
  }
  ONCELOG_TRY(check_changelog_is_whole(core, log));
  return log;
}

Status read_changelog(const Backend& backend, const std::shared_ptr<LogCore>& core,
                      const std::function<void(std::span<const ConsumedRecord>)>& apply) {
  // Readers may not see the last marker yet.
  ONCELOG_TRY(wait_for_status(core->route(), [&](const Done& done) {
    if (core->is_closed() || core->accepted_end() <= core->view().offsets().last_stable)
      return done({});
    core->make_durable(done);
  }));
  const TopicPartition& name = core->name();
  ONCELOG_TRY_ASSIGN(const LogState state,
                     Log(core, StoreCore::of(*backend.store)).partial_state());
  if (!state.open_txns.empty())
    return refuse_undecided_changelog(backend, name, state.open_txns.front());
  ONCELOG_TRY_ASSIGN(
      const auto reader,
      Consumer::open(backend, {name}, {.fail_on_data_loss = true, .records_max = 2000}));
  for (Offset position = state.log_start; position < state.log_end;) {
    ONCELOG_TRY_ASSIGN(const auto changes, reader->poll());
    for (const ConsumedRecord& change : changes) {
      if (!change.record.key) {
        return make_error(ErrorCode::kInvalidRecord, "a record of the changelog has no key")
            .at(to_string(name))
            .with_offset(change.record.offset);
      }
    }
    apply(changes);
    const Offset next = reader->positions().at(0).offset;
    if (std::exchange(position, next) == next) {
      return make_error(ErrorCode::kBusy, "the end of the changelog is not readable yet; retry")
          .at(to_string(name))
          .with_offset(next);
    }
  }
  return {};
}

}  // namespace oncelog
