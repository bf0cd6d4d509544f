// Starts the library's threads.
#include "storage/io/background_thread.h"

#include <sys/resource.h>

#include <csignal>
#include <system_error>
#include <utility>

#include <pthread.h>
#include <sched.h>

#include "storage/io/os_error.h"

namespace oncelog {
namespace {

constexpr std::size_t kThreadNameMax = 15;  // pthread_setname_np

thread_local bool is_priority_lowered = false;

/// Blocks all signals for its lifetime. Threads started meanwhile inherit the mask.
class SignalsBlocked {
 public:
  SignalsBlocked() {
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before_);
  }
  SignalsBlocked(const SignalsBlocked&) = delete;
  SignalsBlocked& operator=(const SignalsBlocked&) = delete;
  ~SignalsBlocked() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

 private:
  sigset_t before_{};
};

/// Applies to the calling thread, which cannot raise its priority again without privileges.
void lower_priority(ThreadPriority priority) {
  is_priority_lowered = true;
  const sched_param none{};
  if (priority == ThreadPriority::kIdle && ::sched_setscheduler(0, SCHED_IDLE, &none) == 0) return;
  constexpr int kNice = 10;
  const int now = ::getpriority(PRIO_PROCESS, 0);  // per thread on Linux
  if (now < kNice) static_cast<void>(::setpriority(PRIO_PROCESS, 0, kNice));
}

}  // namespace

Result<std::thread> start_background_thread(const std::string& name, std::function<void()> body,
                                            ThreadPriority priority) {
  const SignalsBlocked blocked;
  try {
    std::thread thread([body = std::move(body), priority] {
      if (priority != ThreadPriority::kNormal) lower_priority(priority);
      body();
    });
    pthread_setname_np(thread.native_handle(), name.substr(0, kThreadNameMax).c_str());
    return thread;
  } catch (const std::system_error& error) {  // std::thread reports failure only by throwing
    return os_error(error.code().value(), "cannot start a thread", {});
  }
}

Result<std::vector<std::thread>> start_background_threads(std::size_t count,
                                                          const std::string& name,
                                                          const std::function<void()>& body,
                                                          const std::function<void()>& stop,
                                                          ThreadPriority priority) {
  std::vector<std::thread> threads;
  for (std::size_t i = 0; i < count; ++i) {
    Result<std::thread> started = start_background_thread(name, body, priority);
    if (started.ok()) {
      threads.push_back(std::move(started).value());
      continue;
    }
    stop();
    for (std::thread& thread : threads)
      thread.join();
    return started.error();
  }
  return threads;
}

bool has_lowered_priority() {
  return is_priority_lowered;
}

void yield_cpu() {
  std::this_thread::yield();
}

}  // namespace oncelog
