// Runs random sequences of a job's and an operator's actions, and compares each result with
// job_model.h. It uses only the public API. ONCELOG_SEQUENCES sets their number, and ONCELOG_SEED
// the first seed. A single sequence prints its steps.
#include "tests/txn/client/job_model.h"

#include <array>
#include <atomic>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <map>
#include <memory>
#include <mutex>
#include <random>
#include <set>
#include <string>
#include <thread>
#include <utility>

#include <gtest/gtest.h>

#include "oncelog/oncelog.h"
#include "oncelog/sim.h"
#include "oncelog/table.h"

#include "tests/txn/client/changelog_losses.h"

namespace oncelog::testing::job_model {
namespace {

TopicPartition input(std::size_t index) {
  return {"in", static_cast<std::int32_t>(index)};
}

Status require(bool holds, const char* fault, const char* detail = "") {
  if (holds) return {};
  return make_error(ErrorCode::kPolicyViolation, std::string(fault) + detail);
}

bool is_poll_refused(const Status& polled) {
  return !polled.ok() && polled.error().code == ErrorCode::kInvalidTxnState;
}

/// A fault that the driver imitates, to show that the model finds it.
enum class PlantedBug : std::uint8_t { kNone, kDeletesBelowStart, kKeepsAbortedState };

class Sequence {
 public:
  Sequence(std::uint64_t seed, bool prints, PlantedBug bug = PlantedBug::kNone)
      : random_(seed), prints_(prints), bug_(bug) {
    model_ = {one_in(2), one_in(2), !one_in(4), clock_->wall_ms()};
    seeks_if_new_ = one_in(4);
    keeps_state_ = one_in(2);
    records_max_ = static_cast<std::int64_t>(1 + below(4));
    listed_ = one_in(2) ? std::optional(draw_retention()) : std::nullopt;
    note("subscribes, latest, fails on loss:", model_.subscribes, model_.starts_at_latest,
         model_.fails_on_loss);
  }
  Sequence(const Sequence&) = delete;
  Sequence& operator=(const Sequence&) = delete;
  ~Sequence() { kill(); }

  Status run() {
    constexpr int kSteps = 20;
    ONCELOG_TRY(open_store(1 + below(2)));
    for (int i = 0; i < kSteps; ++i)
      ONCELOG_TRY(step());
    stop_workers();
    ONCELOG_TRY(start(workers_[0]));
    for (bool is_idle = false; !is_idle;) {
      ONCELOG_TRY_ASSIGN(is_idle, poll(workers_[0]));
      ONCELOG_TRY(commit(workers_[0], Way::kBeginWith));
    }
    return check_output();
  }

 private:
  enum class Way : std::uint8_t {
    kBeginWith,
    kSendPositions,
    kSendComputed,
    kConsumer,
    kConsumerComputed,
    kOffsetStore,
  };
  struct Worker {
    std::string id;
    std::unique_ptr<Producer> producer = nullptr;
    std::unique_ptr<Consumer> consumer = nullptr;
    Cursors cursors = {};
    std::vector<std::pair<std::size_t, std::size_t>> held = {};  // partition and input
    bool is_reading = false;
    std::unique_ptr<oncelog::Table> table = nullptr;
    bool may_share_an_abort = false;  // another worker has aborted offsets that this one may hold
  };

  std::size_t below(std::size_t end) { return random_() % end; }
  bool one_in(std::size_t count) { return below(count) == 0; }
  std::int64_t draw_retention() {
    return std::array<std::int64_t, 4>{kDay, kWeek, 30 * kDay, -1}.at(below(4));
  }
  Offset draw_offset(const Partition& partition) {
    const auto count = static_cast<std::size_t>(partition.end - partition.start + 1);
    return partition.start + static_cast<Offset>(below(count));
  }
  template <class... Values>
  void note(const Values&... values) const {
    if (prints_) ((std::cout << values << ' '), ...) << '\n';
  }
  Log& log(std::size_t index) { return *logs_.at(index); }

  Status step() {
    const std::size_t index = below(model_.partitions.size());
    const std::size_t choice = below(100);
    if (one_in(12)) ONCELOG_TRY(delete_consumed());
    if (choice < 22) return feed(index);
    if (choice < 27) return restart(one_in(2));
    if (choice < 32) return pass_time();
    if (choice < 35) return move_group(index);
    if (choice < 37) return configure();
    if (choice < 40) return delete_records(index);
    if (choice < 41) return add_partition();
    if (choice < 43) {
      stop_workers();
      return {};
    }
    Worker& worker = workers_.at(one_in(4) ? 1 : 0);
    if (worker.consumer == nullptr) {
      ONCELOG_TRY(start(worker));
      if (one_in(3)) return {};
    }
    if (keeps_state_ && one_in(12)) return replace_worker(worker);
    if (keeps_state_ && one_in(16)) return lose_state(worker.id);
    if (choice < 47) return rewind(worker);
    if (choice < 52 && worker.held.empty() && index < worker.cursors.size())
      return seek(worker, index, draw_offset(model_.partitions[index]));
    if (!one_in(8)) ONCELOG_TRY(poll(worker).status());
    if (one_in(worker.held.empty() ? 2 : 6)) return {};
    if (one_in(6)) return abandon(worker);
    return commit(worker, one_in(3) ? Way::kBeginWith : static_cast<Way>(below(6)));
  }

  Status open_store(std::size_t partitions) {
    // A second program may list the topic without settings.
    const std::optional<std::int64_t> listed = one_in(4) ? std::nullopt : listed_;
    note("open: partitions, listed", partitions, listed.value_or(0));
    io_ = std::make_shared<SimIo>(disk_, SimOptions{random_(), clock_});
    StoreOptions options = application_preset("/d");
    options.io = io_;
    options.driver = Driver::kCaller;
    options.background = false;
    options.listener = [](const StoreEvent&) {};
    options.reserve_bytes = 0;
    options.journal_bytes_max = 64 << 10;
    if (!one_in(8)) options.commit = CommitStrategy::kPerLog;  // faster to simulate
    TopicOptions topic{"in", static_cast<std::int32_t>(partitions)};
    if (listed) topic.config["retention.ms"] = std::to_string(*listed);
    ONCELOG_TRY_ASSIGN(backend_, Backend::open(options, {topic, {"out"}}));
    model_.open_store(partitions, listed);
    for (std::size_t index = 0; index < partitions; ++index) {
      ONCELOG_TRY_ASSIGN(logs_.emplace_back(), backend_.store->find_log(input(index)));
      ONCELOG_TRY(log(index).flush());  // recovery may repeat a marker
      model_.partitions[index].end = log(index).offsets().log_end;
    }
    return apply_retention();
  }
  void stop_workers() {
    note("stop the workers");
    for (Worker& worker : workers_)
      worker = {worker.id};
  }
  void kill() {
    if (io_ != nullptr) io_->kill();
    stop_workers();
    feeder_.reset();
    logs_.clear();
    backend_ = {};
  }
  Status restart(bool is_clean, const std::function<Status(FileSystem&)>& meanwhile = nullptr) {
    note(is_clean ? "close" : "kill");
    if (is_clean) ONCELOG_TRY(backend_.close());
    kill();
    if (meanwhile) ONCELOG_TRY(meanwhile(SimIo(disk_, {random_(), clock_}).files()));
    if (one_in(4)) listed_ = draw_retention();
    return open_store(model_.partitions.size() + (one_in(3) ? 1 : 0));
  }
  Status add_partition() {
    note("add a partition");
    ONCELOG_TRY_ASSIGN(logs_.emplace_back(),
                       backend_.store->open_log_with(input(logs_.size()), {}));
    model_.partitions.emplace_back();
    return {};
  }
  Status configure() {
    const std::int64_t ms = draw_retention();
    note("configure", ms);
    for (std::size_t index = 0; index < logs_.size(); ++index) {
      ONCELOG_TRY(log(index).configure({{"retention.ms", std::to_string(ms)}}));
      model_.partitions[index].retention = {ms, true};
    }
    return {};
  }
  /// Input is deleted only under a consumer that reports it.
  Status apply_retention() {
    for (std::size_t index = 0; index < logs_.size(); ++index) {
      Partition& partition = model_.partitions[index];
      ONCELOG_TRY(require(log(index).options().retention_ms == partition.retention.ms,
                          "a wrong retention is in force"));
      if (!model_.fails_on_loss) continue;
      ONCELOG_TRY(log(index).apply_retention().status());
      const Offset start = log(index).offsets().log_start;
      for (std::size_t i = partition.next(partition.start); i < partition.next(start); ++i)
        ONCELOG_TRY(require(model_.may_delete(partition, partition.inputs[i]), "early deletion"));
      partition.start = start;
      partition.end = std::max(partition.end, start);
    }
    return {};
  }
  Status delete_records(std::size_t index) {
    if (!model_.fails_on_loss) return {};
    Partition& partition = model_.partitions[index];
    partition.start = one_in(2) ? partition.end : draw_offset(partition);
    note("delete records", index, partition.start);
    return log(index).delete_records(partition.start).status();
  }
  /// A small deletion happens only if it frees a segment, so this rolls the logs first.
  Status delete_consumed() {
    if (!model_.fails_on_loss) return {};
    note("delete consumed input");
    for (const std::shared_ptr<Log>& one : logs_)
      ONCELOG_TRY(one->roll());
    if (bug_ == PlantedBug::kDeletesBelowStart) {
      ONCELOG_TRY_ASSIGN(const std::vector<GroupOffset> shown, backend_.offsets->offsets("g"));
      if (!shown.empty()) ONCELOG_TRY(backend_.offsets->commit("g", shown));
    }
    ONCELOG_TRY(backend_.delete_consumed("in", {"g"}));
    for (std::size_t index = 0; index < logs_.size(); ++index) {
      Partition& partition = model_.partitions[index];
      const Offset start = log(index).offsets().log_start;
      ONCELOG_TRY(require(start == partition.start || partition.is_consumed_below(start),
                          "input is deleted without a commit"));
      partition.start = start;
    }
    return {};
  }
  /// Offsets expire as under `oncelog serve`, which needs the job to be stopped.
  Status pass_time() {
    clock_->advance_ms(std::array{2 * kDay, 8 * kDay, 5 * kWeek}.at(below(3)));
    model_.now = clock_->wall_ms();
    note("time passes");
    ONCELOG_TRY(apply_retention());
    if (one_in(2)) return {};
    stop_workers();
    ONCELOG_TRY(backend_.offsets->expire().status());
    ONCELOG_TRY_ASSIGN(const std::vector<GroupOffset> left, backend_.offsets->offsets("g"));
    for (std::size_t index = 0; index < logs_.size(); ++index) {
      Partition& partition = model_.partitions[index];
      if (!partition.stored || partition.stored->kind == Stored::kProvisional ||
          std::ranges::count(left, input(index), &GroupOffset::partition) > 0)
        continue;
      ONCELOG_TRY(require(model_.may_expire(*partition.stored), "a job's position has expired"));
      partition.stored.reset();
      partition.allow_repeats(0);
    }
    return {};
  }
  /// As `oncelog groups`.
  Status move_group(std::size_t index) {
    stop_workers();
    Partition& partition = model_.partitions[index];
    if (partition.stored && one_in(2)) {
      note("delete the offset", index);
      partition.stored.reset();
      partition.allow_repeats(0);
      return backend_.offsets->remove("g", {input(index)});
    }
    const Offset offset = draw_offset(partition);
    note("reset", index, offset);
    partition.stored = {offset, Stored::kCommit, model_.now,
                        partition.stored ? partition.stored->partitions : 0};
    partition.allow_repeats(offset);
    return backend_.offsets->commit("g", {{input(index), offset}});
  }
  Status feed(std::size_t index) {
    Partition& partition = model_.partitions[index];
    const std::size_t count = 1 + below(3);
    const std::size_t how =
        below(6);  // 0 aborts, 1 and 2 commit, 3 leaves the flush to a destructor
    note("feed: partition, count, how", index, count, how);
    if (how <= 2) {
      if (feeder_ == nullptr) {
        ONCELOG_TRY_ASSIGN(feeder_, Producer::open(backend_, {.transactional_id = "feeder"}));
      }
      ONCELOG_TRY(feeder_->begin());
      for (std::size_t i = 0; i < count; ++i)
        ONCELOG_TRY(feeder_->send(input(index), {.timestamp_ms = model_.now}));
      if (how == 0) ONCELOG_TRY(feeder_->flush());
      ONCELOG_TRY(how == 0 ? feeder_->abort() : feeder_->commit());
      ONCELOG_TRY(log(index).flush());  // the marker
    } else if (how == 3) {
      ONCELOG_TRY_ASSIGN(const auto lingering, Producer::open(backend_, {.linger_ms = kUnlimited}));
      for (std::size_t i = 0; i < count; ++i)
        ONCELOG_TRY(lingering->send(input(index), {.timestamp_ms = model_.now}));
    } else {
      RecordBatchBuilder batch;
      for (std::size_t i = 0; i < count; ++i)
        batch.add({.timestamp_ms = model_.now});
      ONCELOG_TRY(log(index).append(std::move(batch).finish()).status());
    }
    for (std::size_t i = 0; how != 0 && i < count; ++i)
      partition.inputs.push_back({partition.end + static_cast<Offset>(i), model_.now});
    partition.end = log(index).offsets().log_end;
    return {};
  }

  Result<std::unique_ptr<Consumer>> open_consumer() const {
    SubscribeOptions options{.group = "g", .fail_on_data_loss = model_.fails_on_loss};
    if (model_.starts_at_latest) options.reset = OffsetReset::kLatest;
    options.records_max = records_max_;
    if (model_.subscribes) return Consumer::subscribe(backend_, {"in"}, options);
    std::vector<TopicPartition> all;
    for (const std::shared_ptr<Log>& one : logs_)
      all.push_back(one->name());
    return Consumer::open(backend_, all,
                          {.group = options.group,
                           .reset = options.reset,
                           .fail_on_data_loss = options.fail_on_data_loss,
                           .records_max = records_max_});
  }
  Status start(Worker& worker) {
    note(worker.id, "starts");
    ONCELOG_TRY_ASSIGN(worker.producer, Producer::open(backend_, {.transactional_id = worker.id}));
    if (keeps_state_) {
      ONCELOG_TRY_ASSIGN(worker.table, oncelog::Table::open(*worker.producer, worker.id));
      ONCELOG_TRY(check_table(worker));
    }
    ONCELOG_TRY_ASSIGN(worker.consumer, open_consumer());
    model_.assign(worker.cursors);
    ONCELOG_TRY(check_positions(worker, "a new consumer is not at "));
    if (!seeks_if_new_) return {};
    ONCELOG_TRY_ASSIGN(const std::vector<GroupOffset> shown, backend_.offsets->offsets("g"));
    for (std::size_t index = 0; index < logs_.size(); ++index) {
      const Partition& partition = model_.partitions[index];
      const bool is_new = std::ranges::count(shown, input(index), &GroupOffset::partition) == 0;
      ONCELOG_TRY(
          require(is_new == (!partition.stored || partition.stored->kind == Stored::kProvisional),
                  "the offsets do not show whether the group is new"));
      if (is_new) ONCELOG_TRY(seek(worker, index, draw_offset(partition)));
    }
    return {};
  }
  /// Its successor fences it, and may restore from a compacted changelog.
  Status replace_worker(Worker& worker) {
    note(worker.id, "is replaced");
    ONCELOG_TRY_ASSIGN(const auto changelog, backend_.store->find_log({worker.id, 0}));
    ONCELOG_TRY(worker.producer->begin());
    ONCELOG_TRY(send_output(worker));
    if (one_in(2)) ONCELOG_TRY(worker.producer->flush());
    for (std::size_t passes = below(3); passes > 0; --passes) {
      ONCELOG_TRY(changelog->roll());
      ONCELOG_TRY(changelog->compact());
    }
    worker.consumer.reset();
    const Worker fenced = std::exchange(worker, Worker{worker.id});
    ONCELOG_TRY(start(worker));
    return require(!fenced.table->get("0").ok(), "a fenced table shows its state");
  }
  Status lose_state(const std::string id) {  // a copy, because the workers are replaced
    const std::size_t kind = below(ChangelogLoss::kKinds);
    note(id, "loses state of kind", kind);
    ChangelogLoss loss(static_cast<ChangelogLoss::Kind>(kind), "/d", id);
    stop_workers();
    ONCELOG_TRY(loss.begin(backend_, counts_[id]));
    const std::string away = "/away" + std::to_string(random_());
    ONCELOG_TRY(restart(loss.is_offline() || one_in(2),
                        [&](FileSystem& files) { return loss.finish(files, away); }));
    for (int attempt = 0; attempt < 2; ++attempt) {
      ONCELOG_TRY_ASSIGN(const bool is_refused, loss.is_refused(backend_));
      ONCELOG_TRY(require(is_refused, "a table opens despite a loss"));
      ONCELOG_TRY(restart(one_in(2)));
    }
    if (!loss.keeps_entries()) counts_[id].clear();
    return restart(true, [&](FileSystem& files) { return loss.accept(files); });
  }
  Status check_table(const Worker& worker) {
    if (!keeps_state_) return {};
    Counts shown;
    ONCELOG_TRY(worker.table->for_each(
        [&](auto key, auto value) { return shown.emplace(key, value).second; }));
    return require(shown == counts_[worker.id], "a table differs from the committed input");
  }
  static Status update_table(const Worker& worker) {
    for (const auto& held : worker.held) {
      const std::string key = std::to_string(held.first);
      ONCELOG_TRY_ASSIGN(const auto before, worker.table->get(key));
      ONCELOG_TRY(before == "xx" ? worker.table->erase(key)
                                 : worker.table->put(key, before ? "xx" : "x"));
    }
    return {};
  }
  Status check_positions(const Worker& worker, const char* fault) const {
    for (const GroupOffset& position : worker.consumer->positions()) {
      const auto index = static_cast<std::size_t>(position.partition.partition);
      const Partition& partition = model_.partitions.at(index);
      const Cursor& cursor = worker.cursors.at(index);
      note("  partition, position, expected", index, position.offset, cursor.offset);
      ONCELOG_TRY(require(partition.next(position.offset) == partition.next(cursor.offset), fault,
                          cursor.reason));
    }
    return {};
  }
  Status seek(Worker& worker, std::size_t index, Offset offset) {
    note(worker.id, "seeks", index, offset);
    Cursor& cursor = worker.cursors.at(index);
    cursor.move_to(offset);
    cursor.reason = "its seek";
    cursor.is_sought = true;
    model_.partitions[index].allow_repeats(offset);
    ONCELOG_TRY(worker.consumer->seek(input(index), offset));
    ONCELOG_TRY_ASSIGN(const std::vector<GroupOffset> shown, backend_.offsets->offsets("g"));
    const auto stored = std::ranges::find(shown, input(index), &GroupOffset::partition);
    if (worker.is_reading && stored != shown.end())
      Model::lower_start(model_.partitions[index], cursor, stored->offset);
    return {};
  }
  Status rewind(Worker& worker) {
    note(worker.id, "rewinds");
    ONCELOG_TRY(worker.consumer->rewind());
    return on_rewound(worker);
  }
  Status on_rewound(Worker& worker) {
    ONCELOG_TRY(check_table(worker));
    worker.held.clear();
    worker.may_share_an_abort = false;
    const std::vector<GroupOffset> positions = worker.consumer->positions();
    for (std::size_t index = 0; index < worker.cursors.size(); ++index) {
      Cursor& cursor = worker.cursors[index];
      Model::rewind(model_.partitions[index], cursor, positions.at(index).offset == cursor.start);
    }
    return check_positions(worker, "a rewind does not return to ");
  }
  /// Returns whether the worker has read everything. It continues after a loss as the error says.
  Result<bool> poll(Worker& worker) {
    note(worker.id, "polls");
    worker.is_reading = true;
    const Result<std::span<const ConsumedRecord>> records = worker.consumer->poll();
    if (is_poll_refused(records.status()) && worker.may_share_an_abort) {
      ONCELOG_TRY(rewind(worker));
      return false;
    }
    model_.begin_poll(worker.cursors);
    if (!records.ok()) {
      ONCELOG_TRY(skip_loss(worker, records.error()));
      return false;
    }
    for (const ConsumedRecord& one : *records) {
      const auto index = static_cast<std::size_t>(one.partition->partition);
      const Partition& partition = model_.partitions.at(index);
      Cursor& cursor = worker.cursors.at(index);
      const std::size_t next = partition.next(cursor.offset);
      note("  record", index, one.record.offset);
      ONCELOG_TRY(require(
          next < partition.inputs.size() && partition.inputs[next].offset == one.record.offset,
          "a poll skips or repeats input"));
      cursor.offset = cursor.returned_end = one.record.offset + 1;
      worker.held.emplace_back(index, next);
    }
    if (!records->empty()) return false;
    for (std::size_t index = 0; index < worker.cursors.size(); ++index) {
      const Partition& partition = model_.partitions[index];
      ONCELOG_TRY(require(partition.next(worker.cursors[index].offset) == partition.inputs.size(),
                          "a poll is empty despite unread input"));
    }
    model_.end_empty_poll(worker.cursors);
    return true;
  }
  Status skip_loss(Worker& worker, const Error& error) {
    if (error.code != ErrorCode::kOffsetOutOfRange) return error;
    const std::size_t index = std::stoul(error.path.substr(error.path.rfind('-') + 1));
    const Partition& partition = model_.partitions.at(index);
    const Offset position = worker.cursors.at(index).offset;
    note("  loss", index, error.offset);
    ONCELOG_TRY(
        require(error.offset >= position, "a poll reports a loss that the group has passed"));
    ONCELOG_TRY(require(position < partition.start && error.offset <= partition.start,
                        "a poll reports a loss that did not happen"));
    if (!worker.held.empty()) return commit(worker, Way::kBeginWith);
    return one_in(3) ? Status() : seek(worker, index, error.offset);
  }

  Status send_output(Worker& worker) const {
    if (keeps_state_) ONCELOG_TRY(update_table(worker));
    for (const auto& [index, number] : worker.held) {
      const std::string value = std::to_string(index) + ' ' + std::to_string(number);
      ONCELOG_TRY(worker.producer->send({"out", 0}, {.value = value}));
    }
    return {};
  }
  std::vector<GroupOffset> computed_offsets(const Worker& worker) const {
    std::map<std::size_t, Offset> ends;
    for (const auto& [index, number] : worker.held)
      ends[index] = model_.partitions[index].inputs[number].offset + 1;
    std::vector<GroupOffset> offsets;
    offsets.reserve(ends.size());
    for (const auto& [index, end] : ends)
      offsets.push_back({input(index), end});
    return offsets;
  }
  Status write(Worker& worker, Way way, const std::vector<GroupOffset>& computed) const {
    Producer& producer = *worker.producer;
    Consumer& consumer = *worker.consumer;
    ONCELOG_TRY(way == Way::kBeginWith ? producer.begin_with(consumer) : producer.begin());
    ONCELOG_TRY(send_output(worker));
    if (way == Way::kSendPositions) ONCELOG_TRY(producer.send_offsets("g", consumer.positions()));
    if (way == Way::kSendComputed) ONCELOG_TRY(producer.send_offsets("g", computed));
    ONCELOG_TRY(producer.commit());
    if (way == Way::kConsumer) return consumer.commit();
    if (way == Way::kOffsetStore) return backend_.offsets->commit("g", consumer.positions());
    for (std::size_t i = 0; way == Way::kConsumerComputed && i < computed.size(); ++i)
      ONCELOG_TRY(consumer.commit(computed[i].partition, computed[i].offset));
    return {};
  }
  Status commit(Worker& worker, Way way) {
    // Only `begin_with` checks for a second worker.
    const bool is_stale = std::ranges::any_of(worker.cursors, &Cursor::is_stale);
    if (is_stale) way = Way::kBeginWith;
    const bool computes = way == Way::kSendComputed || way == Way::kConsumerComputed;
    const std::vector<GroupOffset> computed = computed_offsets(worker);
    if (computes && computed.empty()) return {};
    note(worker.id, "commits in way", static_cast<int>(way));
    const Status written = write(worker, way, computed);
    if (!written.ok() && written.error().code == ErrorCode::kTransactionAbortable) {
      ONCELOG_TRY(require(is_stale, "a commit conflicts with the job's own"));
      ONCELOG_TRY(worker.producer->abort());
      ONCELOG_TRY(on_rewound(worker));
      return poll(worker).status();
    }
    ONCELOG_TRY(written);
    ONCELOG_TRY(require(!model_.must_conflict(worker.cursors), "two workers do not conflict"));
    return on_committed(worker, way, computes ? &computed : nullptr);
  }
  Status on_committed(Worker& worker, Way way, const std::vector<GroupOffset>* computed) {
    for (const auto& [index, number] : std::exchange(worker.held, {})) {
      Input& one = model_.partitions[index].inputs[number];
      ONCELOG_TRY(require(++one.outputs == 1 || one.may_repeat, "an input is processed twice"));
      count_input(counts_[worker.id], index);
    }
    ONCELOG_TRY(check_table(worker));
    for (std::size_t index = 0; index < worker.cursors.size(); ++index) {
      Partition& partition = model_.partitions[index];
      Cursor& cursor = worker.cursors[index];
      if (computed && std::ranges::count(*computed, input(index), &GroupOffset::partition) == 0)
        continue;
      model_.commit(partition, cursor, computed ? cursor.returned_end : cursor.offset,
                    way == Way::kBeginWith || way == Way::kConsumer);
      outdate_others(worker, index);
    }
    return {};
  }
  void outdate_others(const Worker& worker, std::size_t index) {
    for (Worker& other : workers_) {
      if (&other != &worker && index < other.cursors.size()) other.cursors[index].is_stale = true;
    }
  }
  /// REQUIRES: the group has an offset for each of their partitions.
  bool passes_uncommitted_input(const std::vector<GroupOffset>& offsets) const {
    return std::ranges::any_of(offsets, [this](const GroupOffset& one) {
      const Partition& partition =
          model_.partitions.at(static_cast<std::size_t>(one.partition.partition));
      return partition.next(partition.stored->offset) < partition.next(one.offset);
    });
  }
  /// Aborts a transaction, or kills the process in it.
  Status abandon(Worker& worker) {
    const bool joins = one_in(2);
    note(worker.id, "abandons a transaction; begin_with:", joins);
    ONCELOG_TRY(joins ? worker.producer->begin_with(*worker.consumer) : worker.producer->begin());
    ONCELOG_TRY(send_output(worker));
    std::vector<GroupOffset> offsets = computed_offsets(worker);
    // The manual does not say whether a group begins with an aborted offset.
    std::erase_if(offsets, [this](const GroupOffset& one) {
      return !model_.partitions.at(static_cast<std::size_t>(one.partition.partition)).stored;
    });
    if (joins) offsets.clear();
    if (!offsets.empty()) ONCELOG_TRY(worker.producer->send_offsets("g", offsets));
    for (const GroupOffset& one : offsets)
      outdate_others(worker, static_cast<std::size_t>(one.partition.partition));
    if (one_in(2)) ONCELOG_TRY(worker.producer->flush());
    if (one_in(5)) return restart(false);
    ONCELOG_TRY(worker.producer->abort());
    for (Worker& other : workers_) {
      if (&other != &worker && !offsets.empty()) other.may_share_an_abort = true;
    }
    if (passes_uncommitted_input(offsets)) {
      ONCELOG_TRY(
          require(is_poll_refused(worker.consumer->poll().status()), "a poll skips aborted input"));
      if (one_in(3)) {
        ONCELOG_TRY(commit(worker, Way::kSendComputed));
        return poll(worker).status();
      }
    }
    if (keeps_state_ && bug_ == PlantedBug::kKeepsAbortedState) {
      ONCELOG_TRY(worker.producer->begin());
      ONCELOG_TRY(update_table(worker));
    }
    if (!joins) return rewind(worker);
    ONCELOG_TRY(on_rewound(worker));
    return poll(worker).status();
  }
  Status check_output() const {
    std::map<std::string, int> expected;
    for (std::size_t index = 0; index < logs_.size(); ++index) {
      const std::vector<Input>& inputs = model_.partitions[index].inputs;
      for (std::size_t number = 0; number < inputs.size(); ++number) {
        if (inputs[number].outputs > 0)
          expected[std::to_string(index) + ' ' + std::to_string(number)] = inputs[number].outputs;
      }
    }
    std::map<std::string, int> found;
    ONCELOG_TRY_ASSIGN(const auto reader, Consumer::open(backend_, {{"out", 0}}));
    ONCELOG_TRY_ASSIGN(const auto records, reader->poll());
    for (const ConsumedRecord& one : records)
      ++found[std::string(one.record.value_string())];
    return require(found == expected, "the output differs from the committed input");
  }

  std::mt19937_64 random_;
  const bool prints_;
  const PlantedBug bug_;
  const std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  const std::shared_ptr<SimClock> clock_ = std::make_shared<SimClock>();
  Model model_;
  std::map<std::string, Counts> counts_;  // committed, by worker
  bool keeps_state_ = false;
  bool seeks_if_new_ = false;
  std::int64_t records_max_ = 1;
  std::optional<std::int64_t> listed_;  // the retention in the program's list
  std::shared_ptr<SimIo> io_;
  Backend backend_;
  std::vector<std::shared_ptr<Log>> logs_;
  std::unique_ptr<Producer> feeder_;
  std::array<Worker, 2> workers_{Worker{"first"}, Worker{"second"}};
};

std::uint64_t number_in_environment(const char* name, std::uint64_t fallback) {
  const char* const text = std::getenv(name);  // NOLINT(concurrency-mt-unsafe)
  return text == nullptr ? fallback : std::stoull(text);
}

bool finds(PlantedBug bug, const std::string& fault) {
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    const Status status = Sequence(seed, false, bug).run();
    if (!status.ok() && status.error().message == fault) return true;
  }
  return false;
}

TEST(JobModel, FindsADeletionBelowAStoredStart) {
  EXPECT_TRUE(finds(PlantedBug::kDeletesBelowStart, "input is deleted without a commit"));
}

TEST(JobModel, FindsAnAbortThatKeepsItsState) {
  EXPECT_TRUE(finds(PlantedBug::kKeepsAbortedState, "a table differs from the committed input"));
}

TEST(JobModel, AgreesWithRandomSequences) {
  const std::uint64_t first = number_in_environment("ONCELOG_SEED", 1);
  const std::uint64_t count = number_in_environment("ONCELOG_SEQUENCES", 200);
  std::mutex mutex;
  std::map<std::string, std::set<std::uint64_t>> faults;
  std::atomic<std::uint64_t> next{first};
  const auto run = [&] {
    for (std::uint64_t seed = next++; seed < first + count; seed = next++) {
      const Status status = Sequence(seed, count == 1).run();
      const std::lock_guard lock(mutex);
      if (!status.ok()) faults[status.error().message].insert(seed);
    }
  };
  std::vector<std::thread> others;  // a long run uses every CPU
  while (count > 1000 && others.size() + 1 < std::thread::hardware_concurrency())
    others.emplace_back(run);
  run();
  for (std::thread& other : others)
    other.join();
  for (const auto& [fault, seeds] : faults)
    ADD_FAILURE() << fault << ": " << seeds.size() << " sequences, from seed " << *seeds.begin();
}

}  // namespace
}  // namespace oncelog::testing::job_model
