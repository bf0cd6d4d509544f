// Keeps a thread from submitting to io_uring.
//
// The kernel ties a request to the thread that submitted it. It interrupts that thread's system
// calls with EINTR to complete the request or to close the ring, and cancels the request if the
// thread exits. A thread that only makes a blocking call into the library must not be affected.
//
// This is a property of the thread and not of a request, because one `IoQueue::poll` also continues
// the requests of earlier ones.
#pragma once

namespace oncelog {

/// While one exists with `is_avoided`, the queues that this thread polls use worker threads.
class RingAvoidance {
 public:
  explicit RingAvoidance(bool is_avoided);
  RingAvoidance(const RingAvoidance&) = delete;
  RingAvoidance& operator=(const RingAvoidance&) = delete;
  ~RingAvoidance();

  /// For the calling thread.
  static bool is_active();

 private:
  const bool was_avoided_;
};

}  // namespace oncelog
