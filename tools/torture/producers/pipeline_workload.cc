// The pipelining producers, the faults between their requests, and the check of the log.
#include "tools/torture/producers/pipeline_workload.h"

#include <algorithm>
#include <cerrno>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/backend.h"
#include "oncelog/transaction_coordinator.h"

#include "tools/torture/harness/sim_crash.h"
#include "tools/torture/store/store_swarm.h"

namespace oncelog::torture {
namespace {

using store_level::one_of;

constexpr std::size_t kInFlightMax = 5;
constexpr int kBatches = 7;  // of each producer, with one record each

struct PipeliningProducer {
  struct Request {
    int batch = 0;
    std::shared_ptr<std::optional<Status>> response;
  };

  Sequence sequence_of(int batch) const {
    return static_cast<Sequence>((std::int64_t{first_sequence} + batch) & INT32_MAX);
  }
  bool may_send() const {
    return !has_failure && in_flight.size() < kInFlightMax && next < kBatches;
  }

  ProducerIdentity identity;
  ProduceOptions options;
  Sequence first_sequence = 0;
  int delivered = 0;
  int next = 0;
  bool has_failure = false;  // it waits for the other responses before it sends again
  std::deque<Request> in_flight;
};

class PipelineWorkload {
 public:
  explicit PipelineWorkload(const ProducerRunOptions& options)
      : options_(options),
        random_(sim::Random(options.seed ^ 0x70697065U).next()),
        machine_(options.wrap_io) {
    log_options_.queue_bytes_max = one_of<std::int64_t>(random_, {4096, 1 << 20});
    log_options_.segment_bytes = one_of<std::int64_t>(random_, {6000, 1 << 20});
    log_options_.segment_index_bytes = 4096;
    store_options_.data_dirs = {"/one", "/two"};
    store_options_.driver = Driver::kCaller;
    store_options_.recovery_threads = 1;
    store_options_.queue_memory_bytes = one_of<std::int64_t>(random_, {8192, 1 << 20});
    store_options_.reserve_bytes = 64 << 10;
    store_options_.journal_bytes_max = 64 << 10;
    store_options_.commit =
        one_of(random_, {CommitStrategy::kPerLog, CommitStrategy::kSharedJournal});
  }

  Tally run() {
    if (const Status status = run_steps(); !status.ok())
      fail(Invariant::kUnexpectedError, to_string(status.error()));
    drop_process(SimCrash());
    return tally_;
  }

 private:
  Status run_steps() {
    ONCELOG_TRY(open());
    for (int i = 0; i < 4; ++i)
      ONCELOG_TRY(add_producer(i));
    for (int left = 60; left > 0; --left)
      ONCELOG_TRY(run_step());
    machine_.clear_faults();
    poll(40);  // until the log notices that the disk has space
    ONCELOG_TRY(log_->assign_leader_epoch(++epoch_));
    finish_producers();
    return check_log();
  }

  Status run_step() {
    PipeliningProducer& producer = producers_[random_.below(producers_.size())];
    const std::uint64_t kind = random_.below(100);
    if (kind < 35) {
      send(producer, random_.percent(8));
    } else if (kind < 45) {
      receive(producer);
    } else if (kind < 57) {
      trace("a large batch of another client");
      log_->append(batch_of({}, std::string(5000, 'v')), {}, nullptr);
    } else if (kind < 85) {
      poll(1 + random_.below(20));
    } else if (kind < 93) {
      change_fault();
    } else if (kind < 97) {
      change_leadership();
    } else if (kind < 99) {
      move();
    } else {
      return restart();
    }
    return {};
  }

  /// One that has expired, or comes from another cluster, does not start at sequence 0.
  Status add_producer(int number) {
    PipeliningProducer& producer = producers_.emplace_back();
    ProduceOptions& options = producer.options;
    options.api_version = one_of<std::int16_t>(random_, {7, 12});
    options.validate_in_background = random_.percent(50);
    if (random_.percent(50)) options.transactional_id = "p" + std::to_string(number);
    ONCELOG_TRY_ASSIGN(producer.identity,
                       backend_.coordinator->init_producer(
                           {.transactional_id = options.transactional_id, .timeout_ms = 900'000}));
    if (options.transactional_id && options.api_version == 12) return {};
    producer.first_sequence = one_of<Sequence>(random_, {0, 0, 1000, INT32_MAX});
    if (!options.transactional_id) return {};
    return backend_.coordinator->add_partitions({*options.transactional_id, producer.identity, 1},
                                                {log_->name()});
  }

  Buffer batch_of(const RecordBatchOptions& options, const std::string& value) const {
    RecordBatchBuilder builder(options);
    builder.add({.timestamp_ms = machine_.clock().wall_ms(), .value = value});
    return std::move(builder).finish();
  }

  void send(PipeliningProducer& producer, bool is_corrupted = false) {
    if (!producer.may_send()) return;
    const auto response = std::make_shared<std::optional<Status>>();
    const int number = producer.next++;
    producer.in_flight.push_back({number, response});
    trace("producer " + std::to_string(producer.identity.id) + " sends batch " +
          std::to_string(number) + (is_corrupted ? ", which is corrupted" : ""));
    Buffer batch = batch_of({.producer = producer.identity,
                             .base_sequence = producer.sequence_of(number),
                             .transactional = producer.options.transactional_id.has_value(),
                             .codec = one_of(random_, {Codec::kNone, Codec::kLz4})},
                            "v");
    if (is_corrupted) batch.mutable_bytes().back() ^= std::byte{1};
    const AppendCallback done = [response](const Result<AppendResult>& result) {
      *response = result.status();
    };
    if (!producer.options.transactional_id && random_.percent(50)) {
      log_->append(std::move(batch),
                   {.validate_in_background = producer.options.validate_in_background}, done);
    } else {
      backend_.coordinator->produce(*log_, std::move(batch), producer.options, done);
    }
  }

  void receive(PipeliningProducer& producer) {
    for (; !producer.in_flight.empty(); producer.in_flight.pop_front()) {
      const PipeliningProducer::Request& request = producer.in_flight.front();
      const std::optional<Status>& response = *request.response;
      if (!response) return;
      if (response->ok()) {
        producer.delivered = std::max(producer.delivered, request.batch + 1);
        continue;
      }
      trace("batch " + std::to_string(request.batch) + ": " + to_string(response->error()));
      producer.has_failure = true;
    }
    producer.has_failure = false;
    producer.next = producer.delivered;
  }

  void poll(std::uint64_t rounds) {
    for (; rounds > 0; --rounds)
      backend_.store->poll(50'000'000);
  }

  void change_fault() {
    machine_.clear_faults();
    const std::uint64_t kind = random_.below(4);
    trace("fault " + std::to_string(kind));
    if (kind == 0) machine_.fill_disk(0);
    if (kind != 1) return;
    machine_.inject(
        {.on = FaultPoint::kCreate, .file = "*/t-0/*", .times = -1, .sys_errno = EMFILE},
        FaultKind::kNoDescriptors);
  }

  void change_leadership() {
    is_resigned_ = !is_resigned_;
    trace(is_resigned_ ? "resigns" : "leads");
    is_resigned_ ? log_->resign_leadership(nullptr) : log_->assign_leader_epoch(++epoch_, nullptr);
  }

  /// A move that fails leaves the log where it is.
  void move() {
    const Status moved = backend_.store->move_log(
        log_->name(), log_->directory().starts_with("/one") ? "/two" : "/one");
    trace("move: " + (moved.ok() ? "done" : to_string(moved.error())));
  }

  /// The connections end, so every producer starts again with its oldest undelivered batch.
  Status restart() {
    const SimCrash how = SimCrash::draw(random_, 50, kLossyPowerCuts);
    trace(how.describe());
    drop_process(how);
    machine_.clear_faults();
    for (PipeliningProducer& producer : producers_) {
      producer.in_flight.clear();
      receive(producer);
    }
    is_resigned_ = false;
    return open();
  }

  Status open() {
    machine_.start_process(random_.next());
    store_options_.io = machine_.io();
    ONCELOG_TRY_ASSIGN(backend_.store, Store::open(store_options_));
    ONCELOG_TRY_ASSIGN(log_, backend_.store->open_log({"t", 0}, log_options_));
    ONCELOG_TRY_ASSIGN(backend_.coordinator,
                       TransactionCoordinator::open(backend_.store, {.partitions = 1}));
    return {};
  }

  void drop_process(const SimCrash& how) {
    how.apply(machine_.disk());
    log_ = nullptr;
    backend_ = {};
    store_options_.io = nullptr;
  }

  /// Takes much less than the two minutes after which the log forgets a refusal.
  void finish_producers() {
    const TimestampMs end_ms = machine_.clock().wall_ms() + 30'000;
    for (PipeliningProducer& producer : producers_) {
      while (producer.delivered < kBatches) {
        if (machine_.clock().wall_ms() > end_ms)
          return fail(Invariant::kCallHangs, "a producer is still refused without any fault");
        while (producer.may_send())
          send(producer);
        poll(1);
        receive(producer);
        machine_.clock().advance_ms(50);
      }
    }
  }

  Status check_log() {
    std::map<ProducerId, std::vector<Sequence>> stored;
    FetchBuffer buffer;
    for (Offset next = 0; next < log_->offsets().high_watermark;) {
      ONCELOG_TRY_ASSIGN(
          const FetchPage page,
          log_->fetch({.offset = next, .isolation = Isolation::kReadUncommitted}, buffer));
      for (const RecordBatchView& batch : page.batches())
        stored[batch.header().producer_id].push_back(batch.header().base_sequence);
      next = page.next_offset;
    }
    for (const PipeliningProducer& producer : producers_) {
      tally_.checks.count(Invariant::kAcknowledgedLost);
      const std::vector<Sequence>& found = stored[producer.identity.id];
      bool is_whole = std::ssize(found) == kBatches;
      std::string list;
      for (std::size_t i = 0; i < found.size(); ++i) {
        is_whole = is_whole && found[i] == producer.sequence_of(static_cast<int>(i));
        list += ' ' + std::to_string(found[i]);
      }
      if (is_whole) continue;
      fail(Invariant::kAcknowledgedLost,
           "producer " + std::to_string(producer.identity.id) + " delivered " +
               std::to_string(kBatches) + " batches from sequence " +
               std::to_string(producer.first_sequence) + ", but the log has" + list);
    }
    return {};
  }

  void fail(Invariant invariant, const std::string& what) {
    if (tally_.violations > 0) return;
    trace("VIOLATION: " + what);
    tally_.fail({options_.seed, 0, "producer workload: pipelining", {invariant, 0, what}});
  }

  void trace(const std::string& line) const {
    if (options_.trace) options_.trace("pipelining: " + line);
  }

  const ProducerRunOptions& options_;
  sim::Random random_;
  Machine machine_;
  Tally tally_;
  StoreOptions store_options_;
  LogOptions log_options_;
  Backend backend_;
  std::shared_ptr<Log> log_;
  std::vector<PipeliningProducer> producers_;
  LeaderEpoch epoch_ = 0;
  bool is_resigned_ = false;
};

}  // namespace

Tally run_pipeline_workload(const ProducerRunOptions& options) {
  return PipelineWorkload(options).run();
}

}  // namespace oncelog::torture
