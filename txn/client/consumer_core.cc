// The calls of the consumer.
#include "txn/client/consumer_core.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "txn/offsets/client_commits.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

/// For each topic, the first partition that the offsets show to be newer than their group.
std::map<std::string, std::int32_t> first_added_partitions(const GroupProgress::Offsets& stored) {
  std::map<std::string, std::int32_t> firsts;
  for (const auto& [name, offset] : stored) {
    const std::int32_t count = offset.origin.partition_count;
    if (count <= 0) continue;
    std::int32_t& first = firsts.try_emplace(name.topic, count).first->second;
    first = std::min(first, count);
  }
  return firsts;
}

}  // namespace

ConsumerCore::ConsumerCore(Backend backend, ConsumerOptions options)
    : backend_(std::move(backend)),
      options_(std::move(options)),
      active_(std::make_shared<ActivePartitions>(options_.isolation)) {
  if (options_.group.empty()) return;
  progress_ = std::make_shared<GroupProgress>(backend_.offsets, options_.group, store().clock());
  sent_ = std::make_shared<SentInput>(progress_, [active = active_] { active->signal(); });
  progress_->set_input(sent_);
}

ConsumerCore::~ConsumerCore() {
  active_->cancel_watches(partitions_);
  active_->signal();
}

Status ConsumerCore::add(const std::vector<TopicPartition>& partitions, bool are_new) {
  std::vector<TopicPartition> names;
  std::map<TopicPartition, std::shared_ptr<LogCore>> logs;
  for (const TopicPartition& name : partitions) {
    if (by_name_.contains(name)) continue;
    const std::shared_ptr<LogCore> log = store().find(name).open;
    if (log == nullptr) return make_error(ErrorCode::kNotOpen, to_string(name) + " is not open");
    if (logs.emplace(name, log).second) names.push_back(name);
  }
  GroupProgress::Offsets stored;
  if (progress_ != nullptr) {
    ONCELOG_TRY_ASSIGN(stored, progress_->add(names));
  }
  std::map<std::string, std::int32_t> first_added;
  if (subscription_ != nullptr) first_added = first_added_partitions(stored);
  for (const TopicPartition& name : names) {
    const std::size_t index = partitions_.size();
    const auto on_reload = [active = active_, index] {
      active->activate(index);
      active->signal();
    };
    active_->activate(index);
    AssignedPartition& partition = *partitions_.emplace_back(std::make_unique<AssignedPartition>(
        logs.at(name), StoreCore::of(*backend_.store), options_, on_reload));
    by_name_[name] = index;
    const auto first = first_added.find(name.topic);
    const bool is_new = are_new || (first != first_added.end() && name.partition >= first->second);
    const auto found = stored.find(name);
    found == stored.end() ? partition.seek(is_new ? OffsetReset::kEarliest : options_.reset)
                          : partition.resume_at(found->second);
    on_moved(index);
    if (progress_ != nullptr && (options_.fail_on_data_loss || is_new))
      progress_->require_start(index);
  }
  if (progress_ != nullptr && subscription_ != nullptr) progress_->on_subscribed();
  store_unrequested(false);
  return {};
}

Status ConsumerCore::subscribe(const std::vector<std::string>& topics) {
  for (const std::string& topic : topics)
    ONCELOG_TRY(store().partition_count(topic).status());
  subscription_ = std::make_unique<Subscription>(store(), *active_, topics);
  return add(subscription_->partitions());
}

Status ConsumerCore::add_new_partitions() {
  if (subscription_ == nullptr) return {};
  const std::uint64_t openings = subscription_->openings();
  if (openings == known_openings_) return {};
  ONCELOG_TRY(add(subscription_->partitions(), true));
  known_openings_ = openings;
  return {};
}

Result<std::size_t> ConsumerCore::find(const TopicPartition& name) const {
  if (const auto found = by_name_.find(name); found != by_name_.end()) return found->second;
  return make_error(ErrorCode::kNotFound, to_string(name) + " is not assigned to this consumer");
}

Result<std::span<const ConsumedRecord>> ConsumerCore::poll(std::int64_t timeout_ms) {
  constexpr std::int64_t kNsPerMs = 1'000'000;
  constexpr std::int64_t kForever = std::numeric_limits<std::int64_t>::max();
  ONCELOG_TRY(collect());
  // The simulator has one thread, so no record can arrive while it sleeps.
  if (timeout_ms > 0 && store().shard().io().has_threads()) {
    Clock& clock = store().clock();
    const std::int64_t now_ns = clock.monotonic_ns();
    const bool ends = timeout_ms < (kForever - now_ns) / kNsPerMs;
    const std::int64_t deadline_ns = ends ? now_ns + timeout_ms * kNsPerMs : kForever;
    while (collector_.records().empty() && clock.monotonic_ns() < deadline_ns &&
           !active_->take_interruption()) {
      active_->watch_all(partitions_);
      const Status waited = active_->wait(deadline_ns - clock.monotonic_ns());
      ONCELOG_TRY(collect());
      if (collector_.records().empty()) ONCELOG_TRY(waited);
    }
  }
  return collector_.records();
}

/// Takes the next records for `poll`, and advances the positions past them.
Status ConsumerCore::collect() {
  ONCELOG_TRY(prepare_to_read());
  if (transaction_ != nullptr && transaction_->state() == TransactionInput::State::kEnding) {
    return make_error(ErrorCode::kInvalidTxnState,
                      "the consumer of group \"" + options_.group +
                          "\" cannot poll until its transaction has committed or aborted");
  }
  ONCELOG_TRY(read());
  if (!has_prefetched_) return {};
  if (transaction_ == nullptr) {
    publish_visited();
  } else if (!transaction_->on_polled([this] { publish_visited(); })) {
    return collect();  // another thread has begun to end the transaction
  }
  return {};
}

Status ConsumerCore::prepare_to_read() {
  ONCELOG_TRY(apply_outcome());
  if (sent_ != nullptr) ONCELOG_TRY(sent_->check());
  if (!has_aborted_records_) return {};
  discard_records();
  // Allows the commit, also if an asynchronous poll ends after `prefetch`.
  if (transaction_ != nullptr) transaction_->on_polled([] {});
  return {};
}

/// Prefetches records, unless there are some already that no log may have lost since.
Status ConsumerCore::read() {
  const auto was_reloaded = [this](std::size_t index) {
    return partitions_[index]->was_reloaded();
  };
  if (has_prefetched_ && std::ranges::none_of(collector_.visited(), was_reloaded)) return {};
  discard_prefetched();
  ONCELOG_TRY(add_new_partitions());
  begin_reading(true);
  store_lowered_start();  // if the seek could not
  Status collected = collector_.collect();
  has_prefetched_ = !collector_.records().empty();
  if (!has_prefetched_) {
    publish_visited();
    store_unrequested(options_.fail_on_data_loss);
  }
  return collected;
}

void ConsumerCore::publish_visited() {
  has_prefetched_ = false;
  for (const std::size_t index : collector_.visited()) {
    if (partitions_[index]->publish() && progress_ != nullptr)
      progress_->set_position(index, partitions_[index]->published());
  }
}

void ConsumerCore::on_moved(std::size_t index) {
  active_->activate(index);
  partitions_[index]->publish();
  if (progress_ == nullptr) return;
  progress_->set_start(index, partitions_[index]->published().next);
  sent_->on_moved(partitions_[index]->name());
}

void ConsumerCore::on_sought(std::size_t index) {
  AssignedPartition& partition = *partitions_[index];
  partition.publish();
  if (progress_ != nullptr)
    progress_->on_seek(index, partition.published().next, partition.log().offsets().log_start);
  on_moved(index);
  store_lowered_start();
}

void ConsumerCore::store_lowered_start() {
  if (progress_ != nullptr && progress_->has_unstored_start()) store_unrequested(false);
}

void ConsumerCore::begin_reading(bool may_block) {
  if (is_reading_ || progress_ == nullptr) return;
  // A seek past the log end fails the poll or resets the position. As an initial offset, it would
  // make a later run skip the records up to it.
  const auto is_past_end = [](const std::unique_ptr<AssignedPartition>& partition) {
    return partition->position() > partition->log().offsets().log_end;
  };
  if (std::ranges::any_of(partitions_, is_past_end)) return;
  is_reading_ = true;
  progress_->on_reading();
  store_unrequested(false, may_block);
}

/// Without a start, the next run could not notice a deletion. Without the advances, it would
/// take deleted markers for lost records. A failure must not stop the reading.
void ConsumerCore::store_unrequested(bool with_advances, bool may_block) {
  if (progress_ == nullptr) return;
  Write write = progress_->claim_unrequested(with_advances);
  if (write.offsets.empty()) return;
  if (!may_block || Shard::in_callback() || is_replicated(*backend_.offsets))
    return commit(std::move(write), nullptr);
  const Status stored = commit(std::move(write));
  if (std::exchange(has_warned_, !stored.ok()) || stored.ok()) return;
  store().events().emit(StoreEvent::Kind::kWarning, {},
                        "cannot store the position of group \"" + options_.group +
                            "\", which each empty poll retries: " + to_string(stored.error()));
}

void ConsumerCore::discard_records() {
  discard_prefetched();
  collector_.on_seek();
  has_aborted_records_ = false;
}

void ConsumerCore::discard_prefetched() {
  if (!std::exchange(has_prefetched_, false)) return;
  for (const std::size_t index : collector_.visited()) {
    partitions_[index]->return_to_published();
    active_->activate(index);
  }
  collector_.on_seek();
}

Result<bool> ConsumerCore::prefetch() {
  active_->clear_signal();  // this read finds whatever was signalled
  ONCELOG_TRY(prepare_to_read());
  ONCELOG_TRY(read());
  return has_prefetched_;
}

void ConsumerCore::when(Done ready) {
  begin_reading(false);
  active_->watch_all(partitions_);
  if (has_prefetched_ || (sent_ != nullptr && sent_->has_aborted())) active_->signal();
  active_->when(make_reply(store().shard(), std::move(ready)));
}

std::vector<GroupOffset> ConsumerCore::positions() {
  const bool is_known = apply_outcome().ok();
  std::vector<GroupOffset> out;
  out.reserve(partitions_.size());
  for (std::size_t index = 0; index < partitions_.size(); ++index) {
    GroupOffset& position = out.emplace_back(partitions_[index]->published().next);
    if (!is_known) position.offset = kNoOffset;
    if (progress_ != nullptr) progress_->on_exported(index, position.offset);
  }
  return out;
}

Result<GroupOffset> ConsumerCore::position_at(const TopicPartition& name, Offset offset) {
  ONCELOG_TRY(apply_outcome());
  ONCELOG_TRY_ASSIGN(const std::size_t index, find(name));
  if (progress_ != nullptr) progress_->on_exported(index, offset);
  return partitions_[index]->to_commit_at(offset);
}

Status ConsumerCore::check_group() const {
  if (!options_.group.empty()) return {};
  return make_error(ErrorCode::kInvalidArgument, "the consumer has no group");
}

Result<std::shared_ptr<TransactionInput>> ConsumerCore::join(const StoreCore& of_producer) {
  ONCELOG_TRY(check_group());
  if (&store() != &of_producer)
    return make_error(ErrorCode::kInvalidArgument, "the consumer belongs to another store");
  ONCELOG_TRY(check_not_joined());
  transaction_ = std::make_shared<TransactionInput>(progress_, has_aborted_records_,
                                                    [active = active_] { active->signal(); });
  return transaction_;
}

/// Leaves a transaction that has ended, and rewinds unless it committed. After an error, the next
/// call tries again.
Status ConsumerCore::apply_outcome() {
  using State = TransactionInput::State;
  if (transaction_ == nullptr) return {};
  const State state = transaction_->state();
  if (state == State::kOpen || state == State::kEnding) return {};
  if (state == State::kAbandoned) {
    ONCELOG_TRY(move_to_committed());
    has_aborted_records_ = true;
  }
  transaction_.reset();
  return {};
}

Status ConsumerCore::check_not_joined() {
  ONCELOG_TRY(apply_outcome());
  if (transaction_ == nullptr) return {};
  return make_error(ErrorCode::kInvalidTxnState,
                    "the consumer of group \"" + options_.group +
                        "\" is part of an open transaction; end it or destroy its producer");
}

Status ConsumerCore::rewind() {
  ONCELOG_TRY(check_group());
  ONCELOG_TRY(check_not_joined());
  ONCELOG_TRY(move_to_committed());
  discard_records();
  return {};
}

/// The records of the last poll remain valid.
Status ConsumerCore::move_to_committed() {
  ONCELOG_TRY_ASSIGN(const std::vector<GroupProgress::Resume> resumes, progress_->reload());
  discard_prefetched();
  for (std::size_t index = 0; index < partitions_.size(); ++index) {
    AssignedPartition& partition = *partitions_[index];
    const GroupProgress::Resume& resume = resumes.at(index);
    if (resume.is_from_another) partition.forget_losses();
    resume.offset ? partition.resume_at(*resume.offset) : partition.restart();
    on_moved(index);
  }
  return {};
}

Result<ConsumerCore::Write> ConsumerCore::to_commit() {
  ONCELOG_TRY(check_group());
  ONCELOG_TRY(check_not_joined());
  return progress_->write_changed();
}

Result<ConsumerCore::Write> ConsumerCore::to_commit(const TopicPartition& name, Offset offset) {
  ONCELOG_TRY(check_not_joined());
  ONCELOG_TRY_ASSIGN(const std::size_t index, find(name));
  ONCELOG_TRY_ASSIGN(GroupOffset position, partitions_[index]->to_commit_at(offset));
  ONCELOG_TRY(check_group());
  return progress_->write_offset(index, std::move(position));
}

Status ConsumerCore::commit(Result<Write> write) {
  ONCELOG_TRY(write.status());
  if (write->offsets.empty()) return check_not_in_callback();
  Status stored =
      commit_announced(*backend_.offsets, options_.group, write->offsets, {}, write->origins);
  progress_->finish(*write, stored.ok());
  return stored;
}

void ConsumerCore::commit(Result<Write> write, Done done) {
  if (!write.ok() || write->offsets.empty())
    return make_reply(store().shard(), std::move(done))(write.status());
  const auto held = std::make_shared<Write>(std::move(write).value());
  commit_announced(*backend_.offsets, options_.group, held->offsets, held->origins,
                   [progress = progress_, held, done = std::move(done)](const Status& stored) {
                     progress->finish(*held, stored.ok());
                     if (done) done(stored);
                   });
}

}  // namespace oncelog
