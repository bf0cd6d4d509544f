// Forms batches of checkpoint jobs.
#include "txn/shard/checkpoint_queue.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "storage/base/assert.h"

namespace oncelog {

void CheckpointQueue::add(const std::string& data_dir, std::uint64_t device, Job job) {
  Directory& directory = directories_[data_dir];
  if (directory.path.empty()) {
    directory.path = data_dir;
    directory.device = device;
  }
  std::list<Job>& jobs = job.is_append ? directory.waiting_appends : directory.waiting;
  jobs.push_back(std::move(job));
  schedule(directory);
}

void CheckpointQueue::add_offset_write(const std::string& data_dir, OffsetWrite write) {
  Directory& directory = directories_[data_dir];
  directory.offset_writes.push_back(std::move(write));
  schedule(directory);
}

bool CheckpointQueue::admits_idle_save(IoScheduler* scheduler) {
  constexpr std::int64_t kIntervalMinNs = 40'000'000;
  constexpr std::int64_t kIntervalRequests = 100;  // a save takes about three
  if (scheduler == nullptr || !scheduler->has_commits()) return true;
  const std::int64_t now_ns = shard_.io().clock().monotonic_ns();
  if (now_ns < next_idle_save_ns_) return false;
  next_idle_save_ns_ =
      now_ns + std::max(kIntervalMinNs, kIntervalRequests * scheduler->meter().cost().request_ns);
  return true;
}

void CheckpointQueue::expedite(const void* owner) {
  std::list<Job> taken;
  const auto take_from = [&](std::list<Job>& jobs) {
    for (auto next = jobs.begin(); next != jobs.end();) {
      const auto job = next++;
      if (job->owner == owner) taken.splice(taken.end(), jobs, job);
    }
  };
  for (auto& [path, directory] : directories_) {
    take_from(directory.waiting);
    take_from(directory.waiting_appends);
    take_from(directory.to_repeat);
  }
  for (const Job& job : taken)
    job.run_alone([] {});
}

/// Waits for the end of the round, so that jobs which arrive together form one batch.
void CheckpointQueue::schedule(Directory& directory) {
  if (std::exchange(directory.is_scheduled, true)) return;
  shard_.at_round_end(nullptr, [this, &directory] { dispatch(directory); });
}

void CheckpointQueue::dispatch(Directory& directory) {
  constexpr std::size_t kAloneMax = 4;
  constexpr std::ptrdiff_t kBatchMax = 1024;  // limits the dirty pages and temporary files
  directory.is_scheduled = false;
  write_offsets(directory);
  start_appends(directory);
  if (directory.batch.empty() && SharedSync::is_worthwhile(directory.waiting.size())) {
    const auto first = directory.waiting.begin();
    directory.batch.splice(directory.batch.end(), directory.waiting, first,
                           std::next(first, std::min(kBatchMax, std::ssize(directory.waiting))));
    start_batch(directory, directory.batch, [this, &directory](const auto& plans) {
      return apply_updates_together(shard_.io().files(), shared_, directory.path, directory.device,
                                    plans);
    });
  }
  if (std::ssize(directory.batch) == kBatchMax) return;  // the others form the next batch
  while (directory.running_alone < kAloneMax) {
    std::list<Job>& jobs = directory.to_repeat.empty() ? directory.waiting : directory.to_repeat;
    if (jobs.empty()) return;
    const Job job = std::move(jobs.front());
    jobs.pop_front();
    ++directory.running_alone;
    job.run_alone([this, &directory] {
      ONCELOG_ASSERT(directory.running_alone > 0);
      --directory.running_alone;
      schedule(directory);
    });
  }
}

void CheckpointQueue::write_offsets(Directory& directory) {
  if (directory.offset_writes.empty() || std::exchange(directory.is_writing_offsets, true)) return;
  const OffsetWrite first = std::move(directory.offset_writes.front());
  directory.offset_writes.pop_front();
  first.run([this, &directory,
             others = std::exchange(directory.offset_writes, {})](const Status& status) {
    directory.is_writing_offsets = false;
    if (!directory.offset_writes.empty()) schedule(directory);
    for (const OffsetWrite& other : others)
      status.ok() ? other.on_written() : other.run([](const Status&) {});
  });
}

void CheckpointQueue::start_appends(Directory& directory) {
  constexpr std::size_t kOpenFilesMax = 64;
  constexpr std::size_t kBacklogMax = 256;  // a syncfs catches up faster
  std::list<Job>& waiting = directory.waiting_appends;
  if (waiting.size() >= kBacklogMax) directory.waiting.splice(directory.waiting.end(), waiting);
  if (waiting.empty() || !directory.appends.empty()) return;
  FileSystem& files = shard_.io().files();
  const std::size_t count =
      std::min({waiting.size(), kOpenFilesMax, files.descriptor_limit() / 64 + 1});
  directory.appends.splice(directory.appends.end(), waiting, waiting.begin(),
                           std::next(waiting.begin(), static_cast<std::ptrdiff_t>(count)));
  start_batch(directory, directory.appends,
              [&files](const auto& plans) { return apply_appends_together(files, plans); });
}

void CheckpointQueue::start_batch(Directory& directory, std::list<Job>& batch, ApplyPlans apply) {
  const auto write = [&batch, apply = std::move(apply)] {
    std::vector<PlanUpdate> plans;
    plans.reserve(batch.size());
    for (const Job& job : batch)
      plans.emplace_back(std::cref(job.plan));
    const std::vector<bool> durable = apply(plans);
    std::size_t next = 0;
    for (Job& job : batch) {
      if (durable[next++]) job.batch_result = job.finish ? job.finish() : Status{};
    }
  };
  shard_.background(
      write, [this, &directory, &batch] { end_batch(directory, batch); },
      &maintenance_.flush_executor());
}

void CheckpointQueue::end_batch(Directory& directory, std::list<Job>& batch) {
  for (Job& job : std::exchange(batch, {})) {
    if (job.batch_result) {
      job.done(*job.batch_result);
    } else {
      directory.to_repeat.push_back(std::move(job));
    }
  }
  schedule(directory);
}

}  // namespace oncelog
