// Thread parking with futexes.
#include "storage/io/parker.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <limits>

#include <linux/futex.h>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

static_assert(sizeof(std::atomic<std::uint32_t>) == sizeof(std::uint32_t));

void futex(std::atomic<std::uint32_t>* word, int operation, std::uint32_t value,
           std::uint32_t wake_bits = 0) {
  // The result does not matter, because waiters recheck their condition.
  static_cast<void>(::syscall(SYS_futex, word, operation, value, nullptr, nullptr, wake_bits));
}

}  // namespace

void Parker::park() {
  std::uint32_t state = kAwake;
  if (state_.compare_exchange_strong(state, kAsleep, std::memory_order_acq_rel)) {
    while (state_.load(std::memory_order_acquire) == kAsleep)
      futex(&state_, FUTEX_WAIT_PRIVATE, kAsleep);
  }
  state_.store(kAwake, std::memory_order_relaxed);
}

void Parker::unpark() {
  std::atomic<std::uint32_t>* const word = &state_;
  const bool sleeps = word->exchange(kNotified, std::memory_order_acq_rel) == kAsleep;
  // The Parker may already be destroyed. Then the call either finds no waiter, or spuriously wakes
  // one that reuses the address and rechecks its condition.
  if (sleeps) futex(word, FUTEX_WAKE_PRIVATE, 1);
}

void BitsetFutex::wait(std::uint32_t seen_count, std::uint32_t wake_bits) {
  ONCELOG_ASSERT(wake_bits != 0);
  futex(&wake_count_, FUTEX_WAIT_BITSET_PRIVATE, seen_count, wake_bits);
}

void BitsetFutex::wake(std::uint32_t wake_bits) {
  wake_count_.fetch_add(1, std::memory_order_acq_rel);
  futex(&wake_count_, FUTEX_WAKE_BITSET_PRIVATE, std::numeric_limits<int>::max(), wake_bits);
}

}  // namespace oncelog
