// Delayed removal of deleted files.
#include "txn/log/maintenance/file_reaper.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "oncelog/log_options.h"

#include "storage/io/disk_share.h"
#include "storage/scheduler/io_scheduler.h"

namespace oncelog {
namespace {

/// The number of due files to queue for removal at a time.
constexpr std::size_t kFilesTaken = 64;
/// The most that a close removes, so that it delays commits no longer than a slow flush would.
constexpr std::int64_t kClosingBytesMax = 8 << 20;

}  // namespace

FileReaper::FileReaper(const LogContext& log)
    : env_(log.env),
      metadata_(log.metadata),
      lifecycle_(log.lifecycle),
      tasks_(log.tasks),
      background_(log.background) {}

void FileReaper::add_deleted(std::vector<std::string>& paths) {
  const std::int64_t now_ms = env_.clock->wall_ms();
  const std::int64_t due_ms =
      now_ms + std::min(metadata_.options().file_delete_delay_ms, kUnlimited - now_ms);
  for (std::string& path : paths)
    deleted_.add(std::move(path), due_ms);
  if (env_.deadlines != nullptr) due_ms_.insert(due_ms);
}

bool FileReaper::take_due_files() {
  removal_.add(deleted_.take_due(is_urgent() ? kUnlimited : env_.clock->wall_ms(), kFilesTaken));
  return !removal_.empty();
}

std::int64_t FileReaper::tick() {
  constexpr std::int64_t kWaitMaxMs = 1'000;  // the wall clock may jump
  const std::int64_t now_ms = env_.clock->wall_ms();
  begin_removal();
  if (removing_) return kNextTick;
  const std::int64_t retry_ns = background_.start_if(
      removal_.has_postponed(), BackgroundTask::kRemoval, [this](const Done& done) {
        removal_.try_again();
        begin_removal();
        when_removed(done);
      });
  due_ms_.erase(due_ms_.begin(), due_ms_.upper_bound(now_ms));
  if (due_ms_.empty()) return retry_ns;
  const std::int64_t wait_ms = std::min(*due_ms_.begin() - now_ms, kWaitMaxMs);
  return std::min(retry_ns, env_.clock->monotonic_ns() + wait_ms * 1'000'000);
}

void FileReaper::begin_removal() {
  if (removing_ || !take_due_files()) return;
  removing_ = true;
  request_removal_step();
}

void FileReaper::remove_now(Done done) {
  if (!lifecycle_.is_open()) return done({});
  is_awaited_ = true;
  if (!removing_) removal_.try_again();
  begin_removal();
  is_awaited_ = removing_;
  removing_ ? when_removed(std::move(done)) : done({});
}

void FileReaper::request_removal_step() {
  env_.maintenance->request_turn([this, weak = std::weak_ptr<void>(tasks_.keep_alive())] {
    const std::shared_ptr<void> self = weak.lock();
    if (self == nullptr) return false;
    if (env_.route->is_here()) return remove_some();
    env_.route->post([this, self] { request_removal_step(); });  // the log has moved
    return false;
  });
}

/// Starts one removal step. Returns false if the log is not open.
bool FileReaper::remove_some() {
  if (!lifecycle_.is_open()) {
    end_removal({});
    return false;
  }
  IoScheduler* const scheduler = is_urgent() ? nullptr : env_.data_dir->scheduler();
  tasks_.run(
      [this, scheduler]() -> Status {
        // With `discard`, freeing a piece occupies a device about as long as this transfer.
        IoScheduler::Turn turn(scheduler, IoClass::kRemoval, removal_piece_bytes() / 16);
        const Result<std::int64_t> freed = removal_.step();
        turn.set_bytes(freed.ok() ? *freed : 0);
        return freed.status();
      },
      [this](const Status& status) {
        env_.maintenance->end_turn();
        if (!status.ok()) background_.record(BackgroundTask::kRemoval, status);
        if (status.ok() && (!removal_.empty() || take_due_files())) {
          request_removal_step();
        } else {
          end_removal(status);
        }
      });
  return true;
}

void FileReaper::end_removal(const Status& status) {
  removing_ = is_awaited_ = false;
  for (const std::function<void(Status)>& waiter : std::exchange(removal_waiters_, {}))
    waiter(status);
}

void FileReaper::remove_last_files(const std::vector<std::string>& others, Done done) {
  std::vector<std::string> left = removal_.take_all();
  for (std::string& path : deleted_.take_all())
    left.push_back(std::move(path));
  left.insert(left.end(), others.begin(), others.end());
  end_removal({});
  if (left.empty()) {
    done({});
    return;
  }
  tasks_.run([&files = *env_.files,
              left = std::move(left)] { return remove_small_files(files, left, kClosingBytesMax); },
             std::move(done));
}

}  // namespace oncelog
