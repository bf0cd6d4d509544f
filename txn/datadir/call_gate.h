// Admits calls until it is closed, and lets the closer wait for those that are running.
//
// THREADS  any thread.
#pragma once

#include <condition_variable>
#include <cstddef>

#include "oncelog/result.h"

#include "storage/base/thread_annotations.h"

namespace oncelog {

class CallGate {
 public:
  /// One call. While an admitted call exists, `close` does not return.
  class Call {
   public:
    explicit Call(CallGate& gate) : gate_(gate), status_(gate.enter()) {}
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;
    ~Call() {
      if (status_.ok()) gate_.leave();
    }
    /// kNotOpen if the call was not admitted.
    const Status& status() const { return status_; }

   private:
    CallGate& gate_;
    const Status status_;
  };

  /// Rejects new calls and waits for running ones. Returns false if it was already closed.
  bool close();

 private:
  Status enter();
  void leave();

  Mutex mutex_;
  std::condition_variable idle_;
  std::size_t calls_ ONCELOG_GUARDED_BY(mutex_) = 0;
  bool is_closed_ ONCELOG_GUARDED_BY(mutex_) = false;
};

}  // namespace oncelog
