// Decides whether a journal's device has the bandwidth to take tails in bursts.
//
// Pacing each tail through the I/O scheduler keeps commits quick on a volume with limits, where a
// burst of 1 MiB delays them by 8 ms. On a local NVMe drive the same pacing costs more CPU time
// than the commits, and puts a piece of a segment next to nearly every frame.
//
// The cost model cannot choose between the two, because it believes only a rate that the load has
// sustained, and so never proves that bandwidth is left over. A quick commit is a good hint but no
// proof either: a throttled NVMe drive is quick and still narrow. So the mode is tried on a quick
// device, and the delay that its bursts cause decides whether it stays:
//
//   state        changes when                                    to
//   paced        a recent commit took under 0.3 ms               fast
//   fast         no recent commit was that quick                 paced
//   fast         four more bursts delayed a commit than did not  backing off
//   backing off  its time has passed                             paced
//
// Each backoff is four times as long as the previous one, so a narrow device sees a few bursts ever
// more rarely. A long run of harmless bursts resets that, because a fast disk stalls now and then.
//
// THREADS  the shard's driver only.
#pragma once

#include <cstdint>

namespace oncelog {

class FastDevice {
 public:
  /// Tails are written together once they have about this size.
  static constexpr std::int64_t kBurstBytes = 1 << 20;

  bool is_fast() const { return is_fast_; }
  /// A frame of this size has become durable. The times are those of the `Io`'s clock.
  void on_commit(std::int64_t bytes, std::int64_t begun_ns, std::int64_t ended_ns);
  /// A tail has been written to its segment.
  void on_tail(std::int64_t bytes);

 private:
  static constexpr std::int64_t kFirstBackoffNs = 1'000'000'000;

  bool is_fast_ = false;
  std::int64_t best_ns_ = 10'000'000;  // a minimum of the commits' latency that rises slowly
  std::int64_t now_ns_ = 0;            // at the last commit
  std::int64_t burst_bytes_ = 0;       // of the current burst
  bool is_burst_delaying_ = false;     // a commit was slow during it
  int delaying_bursts_ = 0;            // less the harmless ones since
  int harmless_bursts_ = 0;            // since `delaying_bursts_` ended the mode
  std::int64_t backoff_ns_ = kFirstBackoffNs;
  std::int64_t backoff_end_ns_ = INT64_MIN;
};

}  // namespace oncelog
