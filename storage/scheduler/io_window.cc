// Resizes the window once per epoch, and interrupts background I/O when the baseline is old.
#include "storage/scheduler/io_window.h"

#include <algorithm>

namespace oncelog {
namespace {

constexpr std::int64_t kMs = 1'000'000;
/// An epoch lasts until it has enough commits, within these bounds.
constexpr std::int64_t kEpochMinNs = 10 * kMs;
constexpr std::int64_t kEpochMaxNs = 100 * kMs;
constexpr std::int64_t kEpochCommits = 4;
constexpr std::int64_t kProbeCommits = 3;
constexpr std::int64_t kSecondNs = 1'000 * kMs;

}  // namespace

std::int64_t IoWindow::piece_bytes() const {
  constexpr std::int64_t kBlockBytes = 4096;
  return std::clamp((bytes_ - request_bytes()) / kBlockBytes * kBlockBytes, cost_.piece_bytes(),
                    piece_bytes_max());
}

std::int64_t IoWindow::piece_bytes_max() const {
  return std::max<std::int64_t>(cost_.large_bytes(), 1 << 20);
}

void IoWindow::update(std::int64_t now_ns) {
  const CommitSamples fresh = commits_.take();
  if (fresh.alone + fresh.overlapped > 0) last_commit_ns_ = now_ns;
  has_commits_ = last_commit_ns_ != 0 && now_ns - last_commit_ns_ < kSecondNs;
  update_probe(now_ns, fresh);
  epoch_.overlapped += fresh.overlapped;
  epoch_.slow += fresh.slow;
  epoch_.slow_ns += fresh.slow_ns;
  const std::int64_t length_ns = epoch_.overlapped >= kEpochCommits ? kEpochMinNs : kEpochMaxNs;
  if (now_ns - epoch_begun_ns_ >= length_ns) end_epoch(now_ns);
}

std::int64_t IoWindow::grant_read_ahead(std::int64_t now_ns) {
  update(now_ns);
  const std::int64_t known_commit_ns = read_ahead_from_ns_ - read_pause_ns_;
  if (last_commit_ns_ > known_commit_ns) {
    const bool recurs = read_pause_ns_ != 0 && last_commit_ns_ - known_commit_ns < kSecondNs;
    read_pause_ns_ = recurs ? std::min(2 * read_pause_ns_, kSecondNs) : kEpochMinNs;
    read_ahead_from_ns_ = last_commit_ns_ + read_pause_ns_;
  }
  return now_ns < read_ahead_from_ns_ ? 0 : 2 * piece_bytes_max();
}

void IoWindow::update_probe(std::int64_t now_ns, const CommitSamples& fresh) {
  const std::int64_t baseline_ns = commits_.baseline_ns();
  settled_ += fresh.settled;
  if (settled_ >= kProbeCommits || (is_probing() && now_ns >= probe_end_ns_)) {
    settled_ = 0;
    renewed_ns_ = now_ns;
    probe_end_ns_ = 0;
  } else if (!is_probing() && fresh.overlapped > 0 &&
             (renewed_ns_ == 0 || now_ns - renewed_ns_ >= std::max(kSecondNs, 100 * baseline_ns))) {
    probe_end_ns_ = now_ns + std::clamp(8 * baseline_ns, 20 * kMs, 200 * kMs);
  }
}

void IoWindow::end_epoch(std::int64_t now_ns) {
  if (4 * epoch_.slow > epoch_.overlapped) {
    // The delay is roughly proportional to the window.
    const std::int64_t slow_ns = std::max<std::int64_t>(epoch_.slow_ns / epoch_.slow, 1);
    bytes_ = std::clamp(bytes_ * commits_.limit_ns() / slow_ns, bytes_ / 4, bytes_ * 4 / 5);
  } else if (is_limited_) {
    // Past the largest piece, growth shows no effect until a whole further piece fits.
    const std::int64_t step = bytes_ / (bytes_ > piece_bytes_max() ? 128 : 16);
    bytes_ += has_commits_ ? step : bytes_;
  }
  cost_ = meter_.cost();
  bytes_ = std::clamp(bytes_, bytes_min(), 4 * piece_bytes_max());
  epoch_ = {};
  epoch_begun_ns_ = now_ns;
  is_limited_ = false;
}

}  // namespace oncelog
