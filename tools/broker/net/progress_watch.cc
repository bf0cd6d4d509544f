// Progress lines, and the messages of sd_notify(3).
#include "tools/broker/net/progress_watch.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <memory>
#include <string_view>
#include <tuple>
#include <utility>

#include "tools/broker/net/event_log.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int64_t kReportSeconds = 2;

struct LatestProgress {
  std::mutex mutex;
  StoreProgress progress;
  std::uint64_t steps = 0;
};

LatestProgress& latest_progress() {
  static LatestProgress latest;
  return latest;
}

std::pair<std::uint64_t, StoreProgress> read_progress() {
  LatestProgress& latest = latest_progress();
  const std::lock_guard lock(latest.mutex);
  return {latest.steps, latest.progress};
}

std::string describe_step(const StoreProgress& step) {
  if (step.phase == StoreProgress::Phase::kReplaying)
    return text(": read {} MiB of the journal", step.done >> 20);
  return text(": {} {} of {} logs",
              step.phase == StoreProgress::Phase::kOpening ? "opened" : "closed", step.done,
              step.total);
}

/// Does nothing unless a service manager has asked for messages. Errors are ignored.
std::string service_manager_path() {
  const char* const variable = std::getenv("NOTIFY_SOCKET");  // NOLINT(concurrency-mt-unsafe)
  return variable == nullptr ? "" : variable;
}

/// Returns false if the manager's queue is full and `waits` is not set.
bool notify_service_manager(const std::string& path, const std::string& message,
                            bool waits = false) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const bool is_abstract = path.starts_with('@');
  if ((!is_abstract && !path.starts_with('/')) || path.size() >= sizeof(address.sun_path))
    return true;
  path.copy(&address.sun_path[0], path.size());
  if (is_abstract) address.sun_path[0] = '\0';
  const int socket = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | (waits ? 0 : SOCK_NONBLOCK), 0);
  if (socket < 0) return true;
  int error = EINTR;
  while (error == EINTR) {
    const ssize_t sent =
        ::sendto(socket, message.data(), message.size(), MSG_NOSIGNAL,
                 reinterpret_cast<const sockaddr*>(&address),
                 static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size()));
    error = sent < 0 ? errno : 0;
  }
  ::close(socket);
  return error != EAGAIN;
}

}  // namespace

void note_progress(const StoreProgress& progress) {
  LatestProgress& latest = latest_progress();
  const std::lock_guard lock(latest.mutex);
  latest.progress = progress;
  ++latest.steps;
}

void notify_ready() {
  auto path = std::make_unique<std::string>(service_manager_path());
  if (notify_service_manager(*path, "READY=1")) return;
  // Without this message the unit never starts. Clients must not wait for it, so a thread does.
  const auto repeat = [](void* argument) -> void* {
    const std::unique_ptr<std::string> manager(static_cast<std::string*>(argument));
    notify_service_manager(*manager, "READY=1", true);
    return nullptr;
  };
  pthread_t thread{};
  if (::pthread_create(&thread, nullptr, repeat, path.get()) != 0) return;
  std::ignore = path.release();
  ::pthread_detach(thread);
}

ProgressReport::ProgressReport(std::string activity, std::int64_t patience_seconds)
    : activity_(std::move(activity)),
      patience_seconds_(patience_seconds),
      steps_(read_progress().first) {}

bool ProgressReport::report(std::int64_t seconds) {
  const auto [steps, step] = read_progress();
  if (std::exchange(steps_, steps) != steps) {
    last_step_seconds_ = seconds;
    last_step_ = describe_step(step);
  }
  log_event(Level::kInfo, "progress", "broker",
            text("{} for {} s{}", activity_, seconds, last_step_));
  const std::int64_t left = last_step_seconds_ + patience_seconds_ - seconds;
  if (left <= 0) return false;
  notify_service_manager(service_manager_path(),
                         text("EXTEND_TIMEOUT_USEC={}", (left + 2 * kReportSeconds) * 1'000'000));
  return true;
}

ProgressWatch::ProgressWatch(ProgressReport report, std::function<void()> on_stall)
    : report_(std::move(report)), on_stall_(std::move(on_stall)) {
  const auto body = [](void* self) -> void* {
    static_cast<ProgressWatch*>(self)->run();
    return nullptr;
  };
  if (pthread_t thread{}; ::pthread_create(&thread, nullptr, body, this) == 0) thread_ = thread;
}

ProgressWatch::~ProgressWatch() {
  {
    const std::lock_guard lock(mutex_);
    has_ended_ = true;
  }
  ended_.notify_one();
  if (thread_) ::pthread_join(*thread_, nullptr);
}

void ProgressWatch::run() {
  std::unique_lock lock(mutex_);
  const auto has_ended = [this] { return has_ended_; };
  for (std::int64_t seconds = kReportSeconds;
       !ended_.wait_for(lock, std::chrono::seconds(kReportSeconds), has_ended);
       seconds += kReportSeconds) {
    if (!report_.report(seconds) && on_stall_) on_stall_();
  }
}

}  // namespace oncelog::tools::broker
