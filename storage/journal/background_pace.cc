// Chooses the size of a *piece*, the unit of a journal's background work, such as one write of a
// log's write buffer (its *tail*). There is a rule of three sizes, and three special cases: bursts,
// a lone caller and early writes.
//
// A commit waits for the piece that is ahead of it, in the device's queue, in its cache's flush or
// on the CPU. So small pieces give the lowest latency. But each costs a request and a handoff
// between threads, so large ones give the highest throughput. A piece is therefore as small as
// possible, and has the largest of three sizes:
//
//   1  What the device transfers in about the time of one commit. Where requests are scarce,
//      commits are slow, and this alone makes the piece large.
//   2  What arrives during eight commits, so that the tails keep up while most commits have the
//      device to themselves. Lateness cannot replace this: callers that wait for their appends slow
//      down together with the tails, which then never fall behind.
//   3  A part of a large write that grows with the tails' lateness.
//
// The limit is the cost model's large write. If 2 or 3 reaches it on a fast device, CPU time is
// what limits the appends, and the piece is a burst. The rule has no state but averages of the
// recent commits, and never tries a burst to see what happens.
//
// A lone caller that makes one small commit after another gets the largest pieces too. Nothing
// queues behind it, so a piece of any size delays one commit. Small pieces would delay enough
// commits to reach its p99, and their handoffs would double its threads' wake-ups.
//
// Large pieces have a price at the next restart, which has to replay every tail. Where the first
// size makes them large, the time that the load leaves over is therefore spent on *early* writes:
// the oldest tails are written while they are still small, each with its log's sidecar. The same
// bytes then take more requests, so the size is the smallest at which the device stays a third
// idle. A heavy load leaves no such size. Neither does a disk that seeks, because commits that
// follow each other use all of its seeks, however few bytes they have.
//
//   Device                Commit   Load                        Piece
//   local flash           0.1 ms   20 MB/s                     64 KiB
//   local flash           0.3 ms   64 appends of 1 KiB, again  a burst of 1 MiB
//                                  as soon as they complete
//   throttled to 125 MB/s 0.7 ms   the same                    256 KiB
//   cloud volume          0.7 ms   any                         256 KiB
//   hard disk             8 ms     any                         about 2 MB
//
// The other background work follows the size of a piece:
//
//                           local flash, moderate load  cloud volume            local flash, bursts
//   tails in flight         1                           up to 8                 up to 1 MiB
//   segment syncs at once   1                           8                       8
//   a write of zero-fill    128 KiB                     1 MiB                   1 MiB
//   new memory for frames   ordinary pages              huge, for large frames  huge pages
//
// A device is *fast* if its commits show both a low latency and enough bandwidth. A light load may
// not show the bandwidth, and a simulated disk is fast only if it was given a speed. In a burst,
// each tail is written whole, and with eight or more busy logs it bypasses the I/O scheduler.
//
// The constants are choices that separate these kinds of devices and loads, not measured optima.
// The PieceSize tests check the choice of size for simulated commits. To check a value on a device,
// get its commit latency from `oncelog bench disk`, and run `oncelog bench append` with the load
// below. `oncelog bench slow-disk` imitates the slower devices.
//
// - kQuickCommitNs, kQuickLargeCommitNs and kFastNsPerByte, with a load that saturates the device.
//   If `is_burst` becomes true on a cloud volume or a throttled drive, where each burst delays the
//   commits behind it, they are too high. If it stays false on local flash while CPU time limits
//   the appends, they are too low.
// - kLowerBoundsFactor and kCommitsPerPiece, with a moderate, steady rate. If the p99 latency is
//   far above the device's and falls with smaller pieces, they are too high. If the lateness keeps
//   growing, or the tails use up the device's requests, they are too low.
// - kAveragedCommits, kSampleFactorMax and kBestRiseCommits, with a load or a device that changes.
//   If one stall changes `piece_bytes`, they react too fast. If bursts continue for seconds after a
//   volume has used up its burst credits, they react too slowly.
// - kLoneCommits, with one caller and then several. If `is_small` alternates under the load of
//   several, it is too low. If a lone caller keeps small pieces for much of its run, it is too
//   high.
// - kBusyShareMax, with a moderate rate on a cloud volume. If early writes raise the commits'
//   latency, it is too high. If a restart after a kill replays most of the journal although the
//   device had spare time, it is too low.
#include "storage/journal/background_pace.h"

#include <algorithm>
#include <utility>

#include "storage/journal/journal_format.h"

namespace oncelog {
namespace {

/// Local flash commits in about 0.1 ms. A volume with 3,000 IOPS needs at least 0.33 ms.
constexpr std::int64_t kQuickCommitNs = 300'000;
/// Under a heavy load, every frame meets a paced tail, so none shows how quick the device is alone.
/// This limit includes the transfer, and is below a cloud volume's latency, because burst credits
/// can make that transfer free.
constexpr double kQuickLargeCommitNs = 570'000;
/// A frame is allowed its transfer at 1 GB/s in addition, so that large frames can be quick too.
constexpr std::int64_t kTransferNsPerByte = 1;
/// Two copies at 143 MB/s, which is more than a basic cloud volume can take.
constexpr double kFastNsPerByte = 14;
/// The quickest commit and the cost model's bandwidth are both lower bounds, each by about half.
constexpr std::int64_t kLowerBoundsFactor = 4;
/// The second size of the rule: one commit in this many meets a piece.
constexpr double kCommitsPerPiece = 8;
/// Each commit moves the averages by one part in this many of its distance from them.
constexpr double kAveragedCommits = 64;
/// A latency counts as at most this multiple of the mean plus a quick commit.
constexpr std::int64_t kSampleFactorMax = 4;
/// Each commit raises the minimum latency by one part in this many, which doubles it in about 180.
constexpr std::int64_t kBestRiseCommits = 256;
/// Added to that rise, so that a minimum of 0 rises too.
constexpr std::int64_t kBestRiseNsMin = 100;
/// After appends have queued, a caller needs more than this many commits to count as lone again.
constexpr int kLoneCommits = 256;
/// An idle journal waits this multiple of a drain's expected duration before it starts one.
constexpr double kDrainDelayFactor = 100;

/// Returns 0 if the device has no time for early writes.
std::int64_t early_write_bytes(const DeviceCost& cost) {
  constexpr double kBusyShareMax = 2.0 / 3;
  constexpr double kSpareShareMin = 0.01;
  const auto used = static_cast<double>(cost.used_bytes_per_second);
  const double spare = kBusyShareMax - used / static_cast<double>(cost.bytes_per_second);
  const bool seeks = cost.request_bytes() > DeviceCost().large_bytes();
  if (seeks || spare < kSpareShareMin) return 0;
  // Half of the bytes are tails.
  const double bytes = used / 2 * static_cast<double>(cost.request_ns) / 1e9 / spare;
  return std::max(static_cast<std::int64_t>(bytes), DeviceCost().piece_bytes());
}

}  // namespace

void BackgroundPace::on_commit(std::int64_t bytes, std::int64_t begun_ns, std::int64_t ended_ns,
                               bool has_queue) {
  const std::int64_t latency_ns = std::max<std::int64_t>(ended_ns - begun_ns, 0);
  // The minimum rises unless a quick commit confirms it. It rises faster if the mean is far above
  // it, as when a volume has used up its burst credits.
  const std::int64_t rise_ns =
      std::max(best_ns_, static_cast<std::int64_t>(latency_ns_ / 2)) / kBestRiseCommits;
  best_ns_ = std::clamp<std::int64_t>(latency_ns - bytes * kTransferNsPerByte, 0,
                                      best_ns_ + rise_ns + kBestRiseNsMin);
  // A short gap between frames is the callers' CPU time. After a longer one, only a part of the
  // frame has arrived in the time of a commit.
  const std::int64_t gap_ns = begun_ns - std::exchange(last_end_ns_, ended_ns);
  const std::int64_t arriving = gap_ns <= 2 * latency_ns ? bytes : bytes * 2 * latency_ns / gap_ns;
  const bool is_lone = bytes == 0 && gap_ns <= latency_ns;
  lone_commits_ = has_queue
                      ? -kLoneCommits
                      : std::clamp(lone_commits_ + (is_lone ? 1 : -1), -kLoneCommits, kLoneCommits);
  // The limits keep one stall, and the large frame after it, from changing the size.
  const auto average = [](double& mean, std::int64_t sample, std::int64_t limit) {
    mean += (static_cast<double>(std::min(sample, limit)) - mean) / kAveragedCommits;
  };
  average(latency_ns_, latency_ns,
          kSampleFactorMax * (static_cast<std::int64_t>(latency_ns_) + kQuickCommitNs));
  average(frame_bytes_, bytes, kBurstBytes);
  average(arriving_bytes_, arriving, large_bytes_ / 2);
}

/// A throttled drive commits a small frame quickly, and still takes long for a burst. So the mean
/// latency, which includes the waits for the tails, has to show the bandwidth too.
bool BackgroundPace::is_device_fast() const {
  const double two_copies_ns = kFastNsPerByte * frame_bytes_;
  const double under_load_ns =
      std::min(two_copies_ns / 2, kQuickLargeCommitNs - frame_bytes_ * kTransferNsPerByte);
  return best_ns_ < std::max(static_cast<std::int64_t>(under_load_ns), kQuickCommitNs) &&
         latency_ns_ <= static_cast<double>(DeviceCost().request_ns) + two_copies_ns;
}

void BackgroundPace::update(const DeviceCost& cost, double lateness) {
  large_bytes_ = cost.large_bytes();
  const std::int64_t in_one_commit =
      std::max(cost.piece_bytes(),
               kLowerBoundsFactor * (cost.bytes_per_second / 1'000) * best_ns_ / 1'000'000);
  const auto to_keep_up =
      lone_commits_ > 0
          ? large_bytes_
          : static_cast<std::int64_t>(std::max(kCommitsPerPiece * arriving_bytes_,
                                               lateness * static_cast<double>(large_bytes_)));
  // A lone caller's frames are too small to show the bandwidth.
  is_burst_ = lone_commits_ > 0 ? best_ns_ < kQuickCommitNs
                                : to_keep_up >= large_bytes_ && is_device_fast();
  piece_bytes_ = is_burst_ ? std::max(kBurstBytes, large_bytes_)
                           : std::min(std::max(in_one_commit, to_keep_up), large_bytes_);
  const bool is_slow = latency_ns_ > 0 && best_ns_ >= kQuickCommitNs &&
                       in_one_commit >= large_bytes_ && !is_device_fast();
  early_bytes_ = is_slow ? early_write_bytes(cost) : 0;
  // Each write of zeros makes the next frame commit the file's metadata, so they are fewer.
  const std::int64_t zeros = is_small() ? 2 * piece_bytes_ : 4 * large_bytes_;
  zero_fill_bytes_.store(zeros / kJournalBlockBytes * kJournalBlockBytes,
                         std::memory_order_relaxed);
}

/// The smallest piece is a quarter of a large one, and its requests run one at a time.
std::size_t BackgroundPace::share_of(std::size_t count_max) const {
  if (!is_small()) return count_max;
  const auto count = static_cast<std::int64_t>(count_max);
  return static_cast<std::size_t>(
      std::max<std::int64_t>(count * (2 * piece_bytes_ - large_bytes_) / large_bytes_, 1));
}

/// Each log takes about as long as a commit, and their syncfs cannot be split. The drain waits far
/// longer than it takes, so that a load which returns is unlikely to meet it.
std::int64_t BackgroundPace::drain_delay_ns(std::size_t logs) const {
  constexpr double kDelayNsMax = 2e9;
  return static_cast<std::int64_t>(
      std::min(kDrainDelayFactor * latency_ns_ * static_cast<double>(logs), kDelayNsMax));
}

}  // namespace oncelog
