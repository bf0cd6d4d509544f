// Makes the calls of an EventScript through the public API, and times them.
#include "tools/bench/workloads/event_store.h"

#include <sys/resource.h>

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "oncelog/backend.h"
#include "oncelog/presets.h"

#include "tools/bench/measure/load.h"
#include "tools/bench/workloads/many_logs.h"
#include "tools/common/open_file_limit.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

/// For the internal topics, the journal and the files that are open only briefly.
constexpr std::int64_t kDescriptorsBesideStreams = 256;
constexpr std::int64_t kEventSweepMsMax = 3'600'000;

TopicPartition event_stream_name(std::size_t stream) {
  return {text("user-{}", stream), 0};
}

/// Returns the number of events.
Result<std::int64_t> read_and_check_events(const Log& log, const RecordReadOptions& options,
                                           EventCheck check) {
  const auto visit = [&check](const RecordView& record) {
    check.add(record.value_string());
    return true;
  };
  ONCELOG_TRY(log.read(options, visit).status());
  if (const std::optional<std::string> problem = check.problem())
    return make_error(ErrorCode::kDamaged, *problem).at(log.directory());
  return check.count();
}

/// THREADS  the one that polls the store.
class EventLogs {
 public:
  using Done = std::function<void(Status)>;

  EventLogs(const Backend& backend, const EventScript& script, const EventStoreWork& work)
      : backend_(backend),
        script_(script),
        streams_(static_cast<std::size_t>(work.streams)),
        event_(static_cast<std::size_t>(work.event_bytes), '\0'),
        second_event_(event_) {}

  void start(const EventCall& call, Done done) {
    switch (call.operation) {
      case EventOperation::kCreate:
        return create(call.target, std::move(done));
      case EventOperation::kAppend:
        return append(call.target, std::move(done));
      case EventOperation::kAtomic:
        return append_to_both(call, std::move(done));
      case EventOperation::kRead:
        return done(read_last(call.target.stream));
      case EventOperation::kTrim:
        return append_and_trim(call.target, std::move(done));
    }
  }

 private:
  struct Stream {
    std::shared_ptr<Log> log;
    std::vector<Offset> event_offsets;  // by version; markers take offsets too
    Offset end = 0;

    Offset offset_of(std::int64_t version) const {
      const auto index = static_cast<std::size_t>(version);
      return index < event_offsets.size() ? event_offsets[index] : end;
    }
    void add_event(Offset offset, Offset new_end) {
      event_offsets.push_back(offset);
      end = new_end;
    }
  };

  void create(const StreamVersion& at, Done done) {
    backend_.store->create_logs_async(
        {{.name = event_stream_name(at.stream)}},
        [this, at, done = std::move(done)](const std::vector<OpenOutcome>& outcomes) {
          const Result<std::shared_ptr<Log>>& log = outcomes.front().log;
          if (!log.ok()) return done(log.status());
          streams_[at.stream].log = *log;
          append(at, done);
        });
  }

  void append(const StreamVersion& at, Done done) {
    Stream& stream = streams_[at.stream];
    fill_event(event_, at);
    stream.log->append_record(
        {.value = event_}, {.expected_offset = stream.offset_of(at.version)},
        [&stream, done = std::move(done)](const Result<AppendResult>& result) {
          if (!result.ok()) return done(result.status());
          if (!result->durable) {
            return done(make_error(ErrorCode::kIo, "an append was acknowledged before its sync")
                            .at(stream.log->directory()));
          }
          stream.add_event(result->first_offset, result->last_offset + 1);
          done({});
        });
  }

  void append_to_both(const EventCall& call, Done done) {
    Stream& first = streams_[call.target.stream];
    Stream& second = streams_[call.second.stream];
    fill_event(event_, call.target);
    fill_event(second_event_, call.second);
    backend_.append_atomically(
        {{first.log, {{.value = event_}}, first.offset_of(call.target.version)},
         {second.log, {{.value = second_event_}}, second.offset_of(call.second.version)}},
        [&first, &second, done = std::move(done)](const AtomicAppendResults& results) {
          if (results.ok()) {
            first.add_event(results->front().first_offset, results->front().end_offset);
            second.add_event(results->back().first_offset, results->back().end_offset);
          }
          done(results.status());
        });
  }

  Status read_last(std::size_t stream) const {
    return read_and_check_events(*streams_[stream].log, {.last = kEventsRead},
                                 script_.check_of_read(stream))
        .status();
  }

  /// The trim waits for the append, because a conflict must delete nothing.
  void append_and_trim(const StreamVersion& at, Done done) {
    append(at, [this, at, done = std::move(done)](const Status& appended) {
      if (!appended.ok()) return done(appended);
      const Stream& stream = streams_[at.stream];
      stream.log->delete_records(stream.offset_of(at.version + 1 - kEventsKept),
                                 [done](const Result<Offset>& start) { done(start.status()); });
    });
  }

  const Backend& backend_;
  const EventScript& script_;
  std::vector<Stream> streams_;
  std::string event_;  // reused, because the library copies records
  std::string second_event_;
};

/// Runs the phases of a script, with one call in flight for each caller.
class EventLoad {
 public:
  EventLoad(const Backend& backend, EventScript& script, const EventStoreWork& work)
      : store_(*backend.store),
        script_(script),
        logs_(backend, script, work),
        run_ms_(work.run_ms),
        calls_(static_cast<std::size_t>(work.callers)) {}

  Result<RunFigures> run(const EventPhase& phase) {
    script_.begin(phase);
    for (;;) {
      Load load(real_clock(), {.run_ms = phase.is_sweep ? kEventSweepMsMax : run_ms_});
      const LoadResult result =
          run_polled(load, operations_for(load), [this](std::int64_t ns) { store_.poll(ns); });
      const std::int64_t end_ns = real_clock().now_ns();
      ONCELOG_TRY(result.status);
      if (phase.is_sweep && end_ns >= load.end_ns())
        return make_error(ErrorCode::kIo, "one call for each stream took an hour; lower --logs");
      const auto count = static_cast<double>(result.latency.count());
      if (count == 0) continue;  // the thread was descheduled for the whole phase
      return RunFigures{.per_second = count * 1e9 / static_cast<double>(end_ns - load.begin_ns()),
                        .p50_us = result.latency.quantile_us(0.5),
                        .p99_us = result.latency.quantile_us(0.99),
                        .operations = count};
    }
  }

  Status check_conflicts() {
    for (const EventCall& call : script_.stale_calls()) {
      std::optional<Status> outcome;
      logs_.start(call, [&outcome](Status status) { outcome = std::move(status); });
      while (!outcome)
        store_.poll(-1);
      if (outcome->ok())
        return make_error(ErrorCode::kDamaged, "an append with an outdated version was accepted");
      if (outcome->error().code != ErrorCode::kOffsetConflict) return *outcome;
    }
    return {};
  }

 private:
  std::vector<AsyncOperation> operations_for(Load& load) {
    std::vector<AsyncOperation> operations;
    operations.reserve(calls_.size());
    for (std::size_t caller = 0; caller < calls_.size(); ++caller) {
      operations.push_back(
          {[this, &load, caller] { prepare(load, caller); },
           [this, caller](EventLogs::Done done) { start(calls_[caller], std::move(done)); }});
    }
    return operations;
  }

  void prepare(Load& load, std::size_t caller) {
    if (const std::optional<EventCall> call = script_.next(caller)) {
      calls_[caller] = *call;
    } else {
      load.stop();
    }
  }

  void start(const EventCall& call, EventLogs::Done done) {
    logs_.start(call, [this, &call, done = std::move(done)](Status status) {
      if (status.ok()) script_.complete(call);
      done(std::move(status));
    });
  }

  Store& store_;
  EventScript& script_;
  EventLogs logs_;
  std::int64_t run_ms_;
  std::vector<EventCall> calls_;  // by caller
};

Result<EventStoreRun> measure_event_phases(const StoreOptions& options, EventScript& script,
                                           const EventStoreWork& work) {
  ONCELOG_TRY_ASSIGN(const Backend backend, Backend::open(options));
  EventLoad load(backend, script, work);
  EventStoreRun run;
  for (const EventPhase& phase : event_phases()) {
    ONCELOG_TRY_ASSIGN(const RunFigures figures, load.run(phase));
    if (phase.is_measured) run.figures.at(static_cast<std::size_t>(phase.operation)) = figures;
  }
  ONCELOG_TRY(load.check_conflicts());
  ONCELOG_TRY(backend.close());
  return run;
}

}  // namespace

Status reserve_stream_descriptors(std::int64_t streams) {
  raise_open_file_limit();
  const std::int64_t needed = streams + kDescriptorsBesideStreams;
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || std::cmp_greater_equal(limit.rlim_cur, needed))
    return {};
  return make_error(ErrorCode::kInvalidArgument,
                    text("{} streams need {} open files, but the limit is {}; raise `ulimit -Hn` "
                         "or lower --logs",
                         streams, needed, limit.rlim_cur));
}

Result<EventStoreRun> run_event_store(const std::string& directory, const EventStoreWork& work,
                                      CommitStrategy commit) {
  StoreOptions options = application_preset(directory);
  options.driver = Driver::kCaller;
  options.commit = commit;
  EventScript script(work);
  ONCELOG_TRY_ASSIGN(EventStoreRun run, measure_event_phases(options, script, work));

  ONCELOG_TRY_ASSIGN(const Backend reopened, Backend::open(options));
  std::vector<std::string> directories;
  for (std::size_t stream = 0; std::cmp_less(stream, work.streams); ++stream) {
    ONCELOG_TRY_ASSIGN(const auto log, reopened.store->find_log(event_stream_name(stream)));
    ONCELOG_TRY_ASSIGN(const std::int64_t events,
                       read_and_check_events(*log, {}, script.check_of_whole(stream)));
    run.verified_events += events;
    directories.push_back(log->directory());
  }
  ONCELOG_TRY(reopened.close());
  remove_concurrently(directories);
  return run;
}

}  // namespace oncelog::tools::bench
