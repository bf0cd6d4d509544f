// A file wrapper that injects the faults of a FaultPlan.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "oncelog/fault_io.h"
#include "oncelog/file_system.h"

#include "storage/sim/damageable_file.h"
#include "storage/sim/fault_context.h"

namespace oncelog::sim {

/// The effect of a rule on one write attempt: the bytes to write, and the result to pass to
/// `Transfer::advance`, which is a byte count or a negative errno.
struct WriteFault {
  std::size_t bytes = 0;
  std::int64_t result = 0;
};
WriteFault write_fault(const std::optional<FaultRule>& rule, std::size_t bytes_left);

/// Whether the rule makes a write report success while the disk gets different data, or none.
inline bool corrupts_write(const FaultRule& rule) {
  return rule.lie || rule.misdirect || rule.flip_bit;
}

class FaultFile final : public File {
 public:
  FaultFile(std::shared_ptr<File> inner, std::shared_ptr<FaultContext> context)
      : inner_(std::move(inner)), context_(std::move(context)) {}

  Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) override;
  Status write_at(std::int64_t position, std::span<const std::byte> bytes) override;
  Status truncate(std::int64_t size) override;
  Status allocate(std::int64_t position, std::int64_t bytes) override;
  Status start_writeback(std::int64_t position, std::int64_t bytes) override;
  Status sync() override;
  Result<FileStat> stat() override;
  Status set_modified_ms(std::int64_t modified_ms) override;
  Result<bool> is_cached(std::int64_t position, std::int64_t bytes) override;
  bool is_resident(std::int64_t position, std::int64_t bytes) override {
    return inner_->is_resident(position, bytes);
  }
  Status lock() override;
  Result<bool> is_locked() override;
  Status close() override;
  int native_handle() const noexcept override { return inner_->native_handle(); }
  const std::string& path() const noexcept override { return inner_->path(); }

  // For FaultIoQueue.
  const std::shared_ptr<File>& inner() const { return inner_; }
  void lose_unsynced();
  /// REQUIRES: corrupts_write(rule)
  Status write_corrupted(const FaultRule& rule, std::int64_t position,
                         std::span<const std::byte> bytes);
  void flip_random_bit(std::span<std::byte> bytes);

 private:
  DamageableFile* damageable() { return dynamic_cast<DamageableFile*>(inner_.get()); }

  std::shared_ptr<File> inner_;
  std::shared_ptr<FaultContext> context_;
};

}  // namespace oncelog::sim
