// Turns read errors into findings and events.
#include "txn/log/state/damage_monitor.h"

#include <cerrno>

#include "oncelog/verify.h"

#include "storage/segment/file_names.h"

namespace oncelog {

bool is_file_damage(const Error& error) {
  return error.code == ErrorCode::kDamaged || error.sys_errno == ENOENT || error.sys_errno == EIO;
}

std::optional<Offset> segment_of(const Error& error) {
  const auto name = parse_file_name(error.path.substr(error.path.rfind('/') + 1));
  if (!name || name->stage != FileStage::kLive || name->kind == FileKind::kSnapshot)
    return std::nullopt;
  return name->base_offset;
}

void DamageMonitor::on_read_error(const char* operation, const Error& error,
                                  Offset unconfirmed_end) {
  const bool is_undecodable =
      error.code == ErrorCode::kCorruptBatch || error.code == ErrorCode::kInvalidRecord;
  if (!is_file_damage(error) && (!is_undecodable || exceeds_decode_limit(error))) return;
  // A batch with a valid CRC is stored as it was appended, even if it cannot be decoded.
  if (is_file_damage(error)) remember(error, unconfirmed_end);
  ++corrupt_reads_;
  report(operation, error);
}

bool DamageMonitor::on_finding(const char* operation, const Error& error, Offset unconfirmed_end) {
  const bool is_new = remember(error, unconfirmed_end);
  report(operation, error);
  return is_new;
}

void DamageMonitor::report(const char* operation, const Error& error) {
  bool is_last = false;
  {
    const MutexLock lock(mutex_);
    if (reported_.size() == kPlacesMax || !reported_.emplace(error.path, error.position).second)
      return;
    is_last = reported_.size() == kPlacesMax;
  }
  notify_(std::string(*operation == 'u' ? "an " : "a ") + operation + " found corruption: " +
          to_string(error) + (is_last ? "; further corruption in this log is only counted" : ""));
}

bool DamageMonitor::remember(Error finding, Offset unconfirmed_end) {
  // An I/O error returns no wrong bytes, and may not recur.
  const bool is_corrupt = finding.code == ErrorCode::kDamaged && finding.path.ends_with(".log");
  const Offset base = is_corrupt ? segment_of(finding).value_or(kNoOffset) : kNoOffset;
  finding.code = ErrorCode::kDamaged;
  const MutexLock lock(mutex_);
  if (integrity_.ok()) integrity_ = finding;
  if (base == kNoOffset) return false;
  const auto known = corrupt_segments_.find(base);
  if (known != corrupt_segments_.end()) {
    const CorruptSegment& old = known->second;
    const bool is_earlier = finding.position >= 0 && finding.position < old.error.position;
    const bool says_more = unconfirmed_end > old.unconfirmed_end ||
                           (unconfirmed_end == old.unconfirmed_end && is_earlier);
    if (!says_more) return false;
  }
  corrupt_segments_[base] = {base, std::move(finding), unconfirmed_end};
  has_corrupt_segments_ = true;
  return true;
}

std::vector<CorruptSegment> DamageMonitor::corrupt_segments(Offset first_base) const {
  std::vector<CorruptSegment> found;
  if (!has_corrupt_segments_) return found;
  const MutexLock lock(mutex_);
  for (auto one = corrupt_segments_.lower_bound(first_base); one != corrupt_segments_.end(); ++one)
    found.push_back(one->second);
  return found;
}

void DamageMonitor::on_truncation(Offset base_offset, std::int64_t size) {
  const MutexLock lock(mutex_);
  std::erase_if(corrupt_segments_, [&](const auto& entry) {
    const CorruptSegment& one = entry.second;
    const bool has_corrupt_batch =
        one.unconfirmed_end == kNoOffset && one.error.position >= 0 && one.error.position < size;
    return one.base_offset > base_offset || (one.base_offset == base_offset && !has_corrupt_batch);
  });
  has_corrupt_segments_ = !corrupt_segments_.empty();
}

Status DamageMonitor::integrity() const {
  const MutexLock lock(mutex_);
  return integrity_;
}

bool DamageMonitor::is_read_repeated(Offset offset) {
  constexpr std::uint32_t kFirstChecked = 3;
  constexpr std::uint32_t kCheckInterval = 16;  // many healthy readers also share an offset
  const MutexLock lock(mutex_);
  auto& [last, count] = reads_.at(static_cast<std::size_t>(offset) % reads_.size());
  count = std::exchange(last, offset) == offset ? count + 1 : 1;
  return count % kCheckInterval == kFirstChecked;
}

}  // namespace oncelog
