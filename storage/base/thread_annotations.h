// Lock annotations for clang's -Wthread-safety, and a mutex that carries them.
//
// libstdc++ does not annotate std::mutex, so the analysis cannot follow it.
#pragma once

#include <condition_variable>
#include <mutex>

#if defined(__clang__)
#define ONCELOG_THREAD_ANNOTATION(attribute) __attribute__((attribute))
#else
#define ONCELOG_THREAD_ANNOTATION(attribute)
#endif

#define ONCELOG_GUARDED_BY(mutex) ONCELOG_THREAD_ANNOTATION(guarded_by(mutex))
#define ONCELOG_REQUIRES(...) ONCELOG_THREAD_ANNOTATION(requires_capability(__VA_ARGS__))
#define ONCELOG_EXCLUDES(...) ONCELOG_THREAD_ANNOTATION(locks_excluded(__VA_ARGS__))

namespace oncelog {

/// A std::mutex that fields can name in ONCELOG_GUARDED_BY. Lock it with MutexLock.
class ONCELOG_THREAD_ANNOTATION(capability("mutex")) Mutex {
 public:
  std::mutex& native() { return mutex_; }

 private:
  std::mutex mutex_;
};

/// Holds a Mutex until the end of the scope.
class ONCELOG_THREAD_ANNOTATION(scoped_lockable) MutexLock {
 public:
  explicit MutexLock(Mutex& mutex) ONCELOG_THREAD_ANNOTATION(acquire_capability(mutex))
      : lock_(mutex.native()) {}
  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;
  ~MutexLock() ONCELOG_THREAD_ANNOTATION(release_capability()) = default;

  /// Releases the mutex while waiting. Wake-ups may be spurious, so call it in a loop.
  void wait(std::condition_variable& condition) { condition.wait(lock_); }

 private:
  std::unique_lock<std::mutex> lock_;
};

}  // namespace oncelog
