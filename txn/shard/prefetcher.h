// The part of a message that loads its state ahead of time. With thousands of logs, that state is
// rarely in the processor's cache, and a message would wait for each pointer that it follows.
//
// THREADS  the driver that is about to run the message.
#pragma once

namespace oncelog {

class Prefetcher {
 public:
  static constexpr int kSteps = 3;

  /// Step 0 starts loading the object that the message is for. See `run_prefetched`.
  virtual void prefetch(int step) const = 0;

 protected:
  Prefetcher() = default;
  ~Prefetcher() = default;
};

}  // namespace oncelog
