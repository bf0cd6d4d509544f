// Injects faults into a file's blocking calls.
#include "storage/sim/fault_file.h"

#include <algorithm>
#include <cerrno>
#include <optional>
#include <vector>

#include "storage/base/assert.h"
#include "storage/io/os_error.h"
#include "storage/io/transfer.h"
#include "storage/sim/errno_error.h"
#include "storage/sim/page.h"

namespace oncelog::sim {

Result<std::size_t> FaultFile::read_at(std::int64_t position, std::span<std::byte> into) {
  if (into.empty()) return inner_->read_at(position, into);
  Transfer transfer(IoRequest::Kind::kRead, into.size());
  while (transfer.needs_os()) {
    const std::optional<FaultRule> rule = context_->next(FaultPoint::kRead, path());
    const std::int64_t at = position + static_cast<std::int64_t>(transfer.bytes_done());
    std::span<std::byte> rest = into.subspan(transfer.bytes_done());
    std::int64_t result = 0;
    if (rule && rule->short_bytes < 0 && !rule->flip_bit) {
      result = -rule->sys_errno;
    } else {
      if (rule && !rule->flip_bit)
        rest = rest.first(std::min(rest.size(), static_cast<std::size_t>(rule->short_bytes)));
      ONCELOG_TRY_ASSIGN(const std::size_t read, inner_->read_at(at, rest));
      if (rule && rule->flip_bit) flip_random_bit(rest.first(read));
      result = static_cast<std::int64_t>(read);
    }
    const Transfer::Next next = transfer.advance(result);
    if (next == Transfer::Next::kDone) break;
    if (next == Transfer::Next::kFail) return errno_error(transfer.error_number(), path(), at);
  }
  return transfer.bytes_done();
}

Status FaultFile::write_at(std::int64_t position, std::span<const std::byte> bytes) {
  if (bytes.empty()) return inner_->write_at(position, bytes);
  Transfer transfer(IoRequest::Kind::kWrite, bytes.size());
  while (transfer.needs_os()) {
    const std::optional<FaultRule> rule = context_->next(FaultPoint::kWrite, path());
    const std::int64_t at = position + static_cast<std::int64_t>(transfer.bytes_done());
    const auto rest = bytes.subspan(transfer.bytes_done());
    if (rule && corrupts_write(*rule)) return write_corrupted(*rule, at, rest);
    const WriteFault fault = write_fault(rule, rest.size());
    if (fault.bytes > 0) ONCELOG_TRY(inner_->write_at(at, rest.first(fault.bytes)));
    const Transfer::Next next = transfer.advance(fault.result);
    if (next == Transfer::Next::kDone) break;
    if (next == Transfer::Next::kFail) return errno_error(transfer.error_number(), path(), at);
  }
  return {};
}

WriteFault write_fault(const std::optional<FaultRule>& rule, std::size_t bytes_left) {
  if (!rule) return {bytes_left, static_cast<std::int64_t>(bytes_left)};
  if (rule->short_bytes >= 0) {
    const std::size_t bytes = std::min(bytes_left, static_cast<std::size_t>(rule->short_bytes));
    return {bytes, static_cast<std::int64_t>(bytes)};
  }
  return {rule->sys_errno == ENOSPC ? bytes_left / 2 : 0, -rule->sys_errno};
}

Status FaultFile::write_corrupted(const FaultRule& rule, std::int64_t position,
                                  std::span<const std::byte> bytes) {
  ONCELOG_ASSERT(corrupts_write(rule));
  DamageableFile* const simulated = damageable();
  if (rule.flip_bit) {
    std::vector<std::byte> copy(bytes.begin(), bytes.end());
    flip_random_bit(copy);
    if (simulated != nullptr) {
      const auto wrong = std::mismatch(copy.begin(), copy.end(), bytes.begin()).first;
      simulated->note_flipped_bit(position + (wrong - copy.begin()));
    }
    return inner_->write_at(position, copy);
  }
  if (simulated != nullptr) {
    return rule.misdirect ? simulated->write_misdirected(position, bytes, context_->plan().draw())
                          : simulated->write_lost(position, bytes);
  }
  if (!rule.misdirect) return {};
  return inner_->write_at(position >= kPageBytes ? position - kPageBytes : position + kPageBytes,
                          bytes);
}

void FaultFile::flip_random_bit(std::span<std::byte> bytes) {
  if (bytes.empty()) return;
  const std::uint64_t drawn = context_->plan().draw();
  bytes[drawn / 8 % bytes.size()] ^= std::byte{1} << (drawn % 8);
}

Status FaultFile::truncate(std::int64_t size) {
  ONCELOG_TRY(fault_on(*context_, FaultPoint::kTruncate, path()).status);
  return inner_->truncate(size);
}

Status FaultFile::allocate(std::int64_t position, std::int64_t bytes) {
  ONCELOG_TRY(fault_on(*context_, FaultPoint::kAllocate, path()).status);
  return inner_->allocate(position, bytes);
}

Status FaultFile::start_writeback(std::int64_t position, std::int64_t bytes) {
  ONCELOG_TRY(fault_on(*context_, FaultPoint::kAllocate, path()).status);
  return inner_->start_writeback(position, bytes);
}

Status FaultFile::sync() {
  FaultOutcome outcome = fault_on(*context_, FaultPoint::kFsync, path());
  if (outcome.status.ok()) return outcome.skipped ? Status() : inner_->sync();
  lose_unsynced();
  return as_sync_failure(std::move(outcome.status).error());
}

Result<FileStat> FaultFile::stat() {
  ONCELOG_TRY(fault_on(*context_, FaultPoint::kStat, path()).status);
  return inner_->stat();
}

Status FaultFile::set_modified_ms(std::int64_t modified_ms) {
  ONCELOG_TRY(fault_on(*context_, FaultPoint::kStat, path()).status);
  return inner_->set_modified_ms(modified_ms);
}

Result<bool> FaultFile::is_cached(std::int64_t position, std::int64_t bytes) {
  ONCELOG_TRY(fault_on(*context_, FaultPoint::kStat, path()).status);
  return inner_->is_cached(position, bytes);
}

Status FaultFile::lock() {
  ONCELOG_TRY(fault_on(*context_, FaultPoint::kLock, path()).status);
  return inner_->lock();
}

Result<bool> FaultFile::is_locked() {
  ONCELOG_TRY(fault_on(*context_, FaultPoint::kLock, path()).status);
  return inner_->is_locked();
}

Status FaultFile::close() {
  const Status fault = fault_on(*context_, FaultPoint::kClose, path()).status;
  Status closed = inner_->close();
  return fault.ok() ? closed : fault;
}

void FaultFile::lose_unsynced() {
  if (DamageableFile* const file = damageable()) file->lose_unsynced();
}

}  // namespace oncelog::sim
