// Decides whether frames overlap with the CPU work of their callers.
//
// Callers that wait for their appends come to share one frame: the shard lets them react to a
// commit before it starts the next one. That needs the fewest flushes, but the disk and the CPU
// then take turns. If the disk is about as fast as the CPU, two alternating frames of half the size
// are faster.
//
// THREADS  the shard's driver only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>

namespace oncelog {

class FrameOverlap {
 public:
  bool is_on() const { return is_on_; }
  /// The size at which a frame starts without the remaining groups, if none is in flight.
  std::int64_t first_frame_bytes() const {
    return is_on_ ? std::max(kFrameBytesMin, frame_bytes_ / 2)
                  : std::numeric_limits<std::int64_t>::max();
  }

  void on_submitted(std::int64_t now_ns, std::int64_t bytes) {
    submitted_ns_ = now_ns;
    frame_bytes_ = bytes;
  }
  void on_completed(std::int64_t now_ns) {
    add_sample(commit_ns_, now_ns - submitted_ns_);
    completed_ns_ = now_ns;
    awaits_appends_ = true;
  }
  bool awaits_appends() const { return awaits_appends_; }
  /// The first appends after a commit have arrived.
  void on_appends(std::int64_t now_ns) {
    awaits_appends_ = false;
    add_sample(reaction_ns_, std::min(now_ns - completed_ns_, 2 * commit_ns_));
    // Half a frame takes about 0.8 of the time, so halves win if the CPU needs over 0.4 of a
    // commit. While they are used, the reaction is to half of the appends.
    is_on_ = reaction_ns_ * 10 > commit_ns_ * (is_on_ ? 2 : 4);
  }

 private:
  /// A smaller frame is no faster.
  static constexpr std::int64_t kFrameBytesMin = 16 << 10;

  static void add_sample(std::int64_t& average_ns, std::int64_t sample_ns) {
    average_ns += (sample_ns - average_ns) / 8;
  }

  std::int64_t frame_bytes_ = 0;
  std::int64_t submitted_ns_ = 0;
  std::int64_t completed_ns_ = 0;
  std::int64_t commit_ns_ = 0;    // from the submission of a frame to its completion
  std::int64_t reaction_ns_ = 0;  // from there to the next appends
  bool awaits_appends_ = false;
  bool is_on_ = false;
};

}  // namespace oncelog
