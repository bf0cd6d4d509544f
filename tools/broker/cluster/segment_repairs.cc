// A turn closes the log, checks a segment, copies one, or reopens the log.
//
// All checks come before the copies. A restart between the last copy and the end of the repair
// would find no damaged segment, and copy the whole replica.
#include "tools/broker/cluster/segment_repairs.h"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "oncelog/segment_repair.h"

#include "storage/base/assert.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/topics/scrubber.h"
#include "tools/common/metadata/topic_file.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr const char* kRepairPool = "<repair>";
/// How often a leader may be unable to serve a segment, as while its high watermark lags.
constexpr int kRefusalsMax = 5;

bool may_pass(const Error& error) {
  return error.code == ErrorCode::kDiskFull || error.sys_errno == EMFILE ||
         error.sys_errno == ENFILE || error.sys_errno == ENOMEM;
}

}  // namespace

/// While a worker runs a step, the loop uses only `is_cancelled`.
struct SegmentRepairs::Job {
  /// The copy of the first of `damaged`.
  struct Copy {
    bool has_begun = false;
    std::int32_t source = -1;
    std::set<std::int32_t> tried = {};     ///< in this turn
    std::set<std::int32_t> excluded = {};  ///< they do not have the segment's batches
    bool is_leader_unreachable = false;
    int refusals = 0;
    std::string failure = {};  ///< the leader's
  };

  Status open(Store& store, FileSystem& files);
  Status begin(RepairBudget& budget, FileSystem& files);
  Status store(std::span<const std::byte> batches);
  Result<std::shared_ptr<Log>> reopen(Store& store);
  void discard();
  const SummarizedSegment& segment() const { return repair->segments().at(damaged.front()); }

  TopicPartition name;
  TopicId id = {};
  LogSettings settings = {};
  std::shared_ptr<std::atomic<bool>> is_cancelled = std::make_shared<std::atomic<bool>>(false);
  std::string directory = {};
  std::optional<CommittedEnd> committed = {};
  std::unique_ptr<SegmentRepair> repair = nullptr;
  std::size_t checked = 0;
  std::deque<std::size_t> damaged = {};  ///< not yet replaced
  Copy copy = {};
  int replaced = 0;
  bool has_reported_wait = false;
};

Status SegmentRepairs::Job::open(Store& store, FileSystem& files) {
  if (const auto log = store.find_log(name); log.ok()) {
    directory = (*log)->directory();
    committed = committed_end_of(**log);
    // This saves the active segment's summary. After a failure, the earlier summaries still hold.
    static_cast<void>((*log)->close());
  } else {
    for (const LogSummary& summary : store.logs()) {
      if (summary.name == name) directory = summary.directory;
    }
  }
  if (directory.empty()) return make_error(ErrorCode::kNotFound, "the log is missing");
  ONCELOG_TRY_ASSIGN(const TopicId found, read_partition_topic_id(files, directory));
  if (found != id)
    return make_error(ErrorCode::kDamaged, "the topic id is missing or wrong").at(directory);
  ONCELOG_TRY_ASSIGN(repair, SegmentRepair::open(files, directory));
  return {};
}

Status SegmentRepairs::Job::begin(RepairBudget& budget, FileSystem& files) {
  const Result<FileStat> old = files.stat(segment().path);
  ONCELOG_TRY(budget.claim(name, RepairBudget::Use::kSegment,
                           std::max(segment().size, old.ok() ? old->size : 0), {directory}));
  return repair->begin(damaged.front());
}

Status SegmentRepairs::Job::store(std::span<const std::byte> batches) {
  if (!batches.empty()) ONCELOG_TRY(repair->append(batches));
  if (repair->missing_bytes() > 0) return {};
  ONCELOG_TRY(repair->commit());
  damaged.pop_front();
  copy = {};
  ++replaced;
  return {};
}

Result<std::shared_ptr<Log>> SegmentRepairs::Job::reopen(Store& store) {
  discard();
  if (Result<std::shared_ptr<Log>> open = store.find_log(name); open.ok()) return open;
  return open_replica_log(store, name, settings);
}

/// Recovery removes a replacement that remains after a failure.
void SegmentRepairs::Job::discard() {
  if (repair) static_cast<void>(repair->discard());
  copy.has_begun = false;
}

SegmentRepairs::SegmentRepairs(Loop& loop, const BrokerOptions& options,
                               std::shared_ptr<Store> store, const ClusterMetadata& image,
                               std::shared_ptr<RepairBudget> budget, Listener listener)
    : loop_(loop),
      store_(std::move(store)),
      io_(options.io),
      options_(options.cluster.value_or(ClusterOptions()).replication),
      image_(image),
      budget_(std::move(budget)),
      listener_(std::move(listener)),
      fetcher_(loop, options, image) {}

SegmentRepairs::~SegmentRepairs() {
  stop();
}

template <class Work, class Done>
void SegmentRepairs::run(Work work, Done done) {
  is_working_ = true;
  ask_on(
      loop_, kRepairPool,
      [job = active_, io = io_, work = std::move(work)] { return work(*job, io->files()); },
      guard(lifetime_, [this, done = std::move(done)](auto result) {
        is_working_ = false;
        if (!*active_->is_cancelled) return done(std::move(result));
        budget_->release(active_->name);
        end_turn();
        listener_.cancelled();
      }));
}

void SegmentRepairs::start(const TopicPartition& name, const TopicId& id,
                           const LogSettings& settings) {
  ONCELOG_ASSERT(!contains(name));
  ready_.push_back(jobs_[name] = std::make_shared<Job>(Job{name, id, settings}));
  loop_.post(guard(lifetime_, [this] { start_turn(); }));
}

void SegmentRepairs::cancel(const TopicPartition& name) {
  const auto removed = jobs_.extract(name);
  if (removed.empty()) return;
  *removed.mapped()->is_cancelled = true;
  std::erase(ready_, removed.mapped());
  if (active_ != removed.mapped() || is_working_) return;
  fetcher_.close();
  end_turn();
}

bool SegmentRepairs::is_cancelling() const {
  return active_ && *active_->is_cancelled;
}

void SegmentRepairs::stop() {
  for (const auto& [name, job] : std::exchange(jobs_, {}))
    *job->is_cancelled = true;
  ready_.clear();
  active_ = nullptr;
  fetcher_.close();
  lifetime_.restart();
}

void SegmentRepairs::start_turn() {
  if (active_) return;
  if (ready_.empty()) return fetcher_.close();
  active_ = std::move(ready_.front());
  ready_.pop_front();
  take_step();
}

/// The next turn starts in a later task, because the caller may be in the middle of applying
/// metadata.
void SegmentRepairs::end_turn(std::int64_t pause_ms) {
  const std::shared_ptr<Job> job = std::exchange(active_, nullptr);
  if (pause_ms > 0) {
    loop_.after(pause_ms, guard(lifetime_, [this, waiting = std::weak_ptr(job)] {
                  const std::shared_ptr<Job> due = waiting.lock();
                  if (due && !*due->is_cancelled) ready_.push_back(due);
                  start_turn();
                }));
  } else if (!*job->is_cancelled) {
    ready_.push_back(job);
  }
  loop_.post(guard(lifetime_, [this] { start_turn(); }));
}

void SegmentRepairs::take_step() {
  Job& job = *active_;
  const bool is_checked = job.repair && job.checked == job.repair->segments().size();
  if (is_checked && job.damaged.empty()) {
    if (job.replaced > 0) return reopen(true);
    return give_up("the damage is not in a segment that has a summary");
  }
  // The controller may be waiting for this replica, which needs its log to survey the others.
  if (fetcher_.sources_of(job.name).empty()) return reopen(false);
  if (job.repair) return is_checked ? begin_copy() : check_segment();
  run([store = store_](Job& it, FileSystem& files) { return it.open(*store, files); },
      [this](const Status& opened) { opened.ok() ? end_turn() : on_disk_error(opened.error()); });
}

void SegmentRepairs::check_segment() {
  const ReadPace pace =
      make_read_pace(*io_, options_.repair_bytes_per_second, active_->is_cancelled);
  run([pace](Job& job, FileSystem&) { return job.repair->check(job.checked, pace); },
      [this](const Status& checked) {
        Job& job = *active_;
        if (!checked.ok()) {
          if (checked.error().code != ErrorCode::kDamaged) return on_disk_error(checked.error());
          const SummarizedSegment& segment = job.repair->segments().at(job.checked);
          log_event(Level::kWarn, "repair_started", to_string(job.name),
                    text("copying the {} bytes from offset {} from another replica: {}",
                         segment.size, segment.base_offset, to_string(checked.error())));
          job.damaged.push_back(job.checked);
        }
        ++job.checked;
        end_turn();
      });
}

/// A copy that was interrupted continues where it stopped, possibly with another source.
void SegmentRepairs::begin_copy() {
  if (active_->copy.has_begun) return fetch_batches();
  run([budget = budget_](Job& job, FileSystem& files) { return job.begin(*budget, files); },
      [this](const Status& begun) {
        if (!begun.ok()) return on_disk_error(begun.error());
        active_->copy.has_begun = true;
        active_->segment().size == 0 ? store_batches({}) : fetch_batches();
      });
}

void SegmentRepairs::fetch_batches() {
  Job& job = *active_;
  Job::Copy& copy = job.copy;
  const std::vector<std::int32_t> sources = fetcher_.sources_of(job.name);
  const auto source = std::ranges::find_if(sources, [&](std::int32_t node) {
    return !copy.tried.contains(node) && !copy.excluded.contains(node);
  });
  if (source != sources.end()) {
    copy.source = *source;
    return fetcher_.fetch({*source, job.id, job.name.partition, job.repair->next_offset(),
                           job.repair->missing_bytes()},
                          [this](const Result<RangeFetcher::Batches>& batches) {
                            batches.ok() ? store_batches(*batches)
                                         : on_source_failed(batches.error());
                          });
  }
  if (sources.empty()) return end_turn();
  copy.tried.clear();
  // A whole copy would come from the leader too, so it is worth waiting for.
  if (!std::exchange(copy.is_leader_unreachable, false)) ++copy.refusals;
  if (copy.excluded.contains(sources.front()) || copy.refusals == kRefusalsMax)
    return give_up(copy.failure);
  end_turn(options_.fetch_backoff_ms);
}

void SegmentRepairs::store_batches(const RangeFetcher::Batches& batches) {
  const auto work = [batches](Job& job, FileSystem&) {
    Status stored = job.store(batches.bytes);
    if (!stored.ok()) job.discard();
    return stored;
  };
  run(work, [this](const Status& stored) {
    Job& job = *active_;
    if (!stored.ok() && stored.error().code == ErrorCode::kCorruptBatch) {
      return on_source_failed(
          make_error(ErrorCode::kUnsupported, text("broker {} has other batches: {}",
                                                   job.copy.source, to_string(stored.error())))
              .with_cause_of(stored.error()));
    }
    if (!stored.ok()) return on_disk_error(stored.error());
    if (job.copy.has_begun) return fetch_batches();
    budget_->release(job.name);
    end_turn();
  });
}

/// Takes the errors of `RangeFetcher::fetch`.
void SegmentRepairs::on_source_failed(const Error& error) {
  Job::Copy& copy = active_->copy;
  (error.code == ErrorCode::kUnsupported ? copy.excluded : copy.tried).insert(copy.source);
  const std::vector<std::int32_t> sources = fetcher_.sources_of(active_->name);
  const bool is_leader = !sources.empty() && sources.front() == copy.source;
  if (is_leader || copy.failure.empty()) copy.failure = error.message;
  if (is_leader) copy.is_leader_unreachable = error.code == ErrorCode::kIo;
  begin_copy();
}

void SegmentRepairs::on_disk_error(const Error& error) {
  if (!may_pass(error)) return give_up("its segments cannot be repaired: " + to_string(error));
  budget_->release(active_->name);
  if (!std::exchange(active_->has_reported_wait, true))
    log_event(Level::kError, "not_served", to_string(active_->name),
              "cannot repair the log, retrying: " + to_string(error));
  end_turn(options_.fetch_backoff_ms);
}

/// Recovery checks the derived files, the checkpoints and the batches that have no summary.
void SegmentRepairs::reopen(bool is_checked) {
  run([store = store_](Job& job, FileSystem&) { return job.reopen(*store); },
      [this, is_checked](const Result<std::shared_ptr<Log>>& opened) {
        if (!opened.ok()) return on_disk_error(opened.error());
        if (!is_checked) return finish({*opened});
        const Job& job = *active_;
        const Log& log = **opened;
        if (const Status integrity = log.integrity(); !integrity.ok())
          return give_up("the log is still damaged: " + to_string(integrity.error()));
        if (log.directory() != job.directory) return give_up("the log was moved during its repair");
        const ClusterPartition* const state =
            image_.find_partition(job.name.topic, job.name.partition);
        if (state != nullptr && log.leader_epoch() > state->leader_epoch)
          return give_up("the log's leader epoch is above the partition's");
        log_event(Level::kInfo, "repair_verified", to_string(job.name),
                  text("replaced {} of {} segments; all match their summaries", job.replaced,
                       job.repair->segments().size()));
        finish({*opened, true});
      });
}

void SegmentRepairs::give_up(const std::string& reason) {
  const auto work = [store = store_, reason](Job& job, FileSystem&) {
    job.discard();
    if (const auto log = store->find_log(job.name); log.ok() && !job.committed)
      job.committed = committed_end_of(**log);
    return WholeCopy{reason, job.committed};
  };
  run(work, [this](WholeCopy copy) { finish({.whole_copy = std::move(copy)}); });
}

void SegmentRepairs::finish(Outcome outcome) {
  const TopicPartition name = active_->name;
  budget_->release(name);
  cancel(name);
  listener_.finished(name, std::move(outcome));
}

}  // namespace oncelog::tools::broker
