// The part of a message that loads its state ahead of time. With thousands of logs, that state is
// rarely in the processor's cache, and a message would wait for each pointer that it follows.
//
// THREADS  the driver that is about to run the message.
#pragma once

namespace oncelog {

class Prefetcher {
 public:
  /// Starts loading the object that the message is for, without reading it.
  virtual void prefetch_target() const = 0;
  /// A little later: starts loading what that object points to.
  virtual void prefetch_parts() const = 0;

 protected:
  Prefetcher() = default;
  ~Prefetcher() = default;
};

}  // namespace oncelog
