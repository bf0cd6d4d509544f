// The process-wide counter and its per-thread replacement.
#include "storage/base/unique_number.h"

#include <atomic>
#include <utility>

namespace oncelog {
namespace {

thread_local std::uint64_t* thread_count = nullptr;

}  // namespace

std::uint64_t next_unique_number() {
  static std::atomic<std::uint64_t> process_count{0};
  return thread_count != nullptr ? ++*thread_count : ++process_count;
}

RepeatableNumbers::RepeatableNumbers() : outer_(std::exchange(thread_count, &count_)) {}

RepeatableNumbers::~RepeatableNumbers() {
  thread_count = outer_;
}

}  // namespace oncelog
