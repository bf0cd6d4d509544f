// Counts the sealed segment files that unsent Fetch responses keep open.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>

#include "oncelog/file_system.h"

namespace oncelog::tools::broker {

/// Copies share the count. THREADS  any; concurrent fetches can overshoot the budget slightly.
class HeldFiles {
 public:
  explicit HeldFiles(std::size_t budget) : budget_(budget) {}

  /// Returns a pointer to `file` that counts until its last copy is destroyed.
  std::shared_ptr<File> hold(std::shared_ptr<File> file) const {
    File* const plain = file.get();
    ++*count_;
    return {plain, [count = count_, owner = std::move(file)](File*) { --*count; }};
  }
  bool is_exhausted() const { return *count_ >= budget_; }

 private:
  std::size_t budget_;
  std::shared_ptr<std::atomic<std::size_t>> count_ = std::make_shared<std::atomic<std::size_t>>(0);
};

}  // namespace oncelog::tools::broker
