// Limits the memory of requests that are being received or processed.
//
// A Produce request is appended without a copy, so it holds its memory until it is written. At the
// limit, connections are not read, which passes a slow disk's backpressure to the clients.
//
// * A request is charged in steps as its bytes arrive, not for the length that it claims.
// * A connection starts no further request while it holds a quarter of the limit.
// * Large requests share half of the limit, so slow uploads cannot stop ordinary producers.
// * One large and one ordinary request may exceed the limit, or partial requests could deadlock.
#pragma once

#include <array>
#include <cstddef>
#include <list>
#include <memory>
#include <mutex>
#include <span>

#include "tools/broker/net/loop.h"

namespace oncelog::tools::broker {

/// A request's bytes, without the length in front.
struct Frame {
  std::shared_ptr<std::byte[]> memory;  // NOLINT(modernize-avoid-c-arrays)
  std::size_t size = 0;
  std::span<std::byte> bytes() const { return {memory.get(), size}; }
};

/// THREADS  any. LIFETIME  its charges keep it alive.
class RequestMemory : public std::enable_shared_from_this<RequestMemory> {
 public:
  /// Requests up to this size never wait, so heartbeats continue while producers are blocked.
  static constexpr std::size_t kSmallBytes = 4096;
  /// The first step. A request within it does not wait if its connection holds no other memory.
  static constexpr std::size_t kFirstStepBytes = 64 << 10;
  static constexpr std::size_t kOrdinaryBytesMax = 2 << 20;

  /// The memory of one connection.
  using Account = std::shared_ptr<std::size_t>;

  /// The memory of one request, until this is destroyed.
  class Charge {
   public:
    Charge(RequestMemory& memory, Account account, std::size_t size)
        : memory_(memory.shared_from_this()), account_(std::move(account)), size_(size) {}
    Charge(const Charge&) = delete;
    Charge& operator=(const Charge&) = delete;
    ~Charge() { memory_->release(*this); }

    /// Returns the bytes that the request may have, after trying to make them more than `received`.
    std::size_t extend(std::size_t received);
    /// Posts `granted` to `loop` when `extend` has more.
    void wait(Loop& loop, Loop::Task granted);

   private:
    friend class RequestMemory;
    const std::shared_ptr<RequestMemory> memory_;
    const Account account_;
    const std::size_t size_;
    std::size_t granted_ = 0;
  };

  explicit RequestMemory(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  /// Sets the memory that stalled disks hold, which does not count.
  void excuse(std::size_t bytes);
  /// Whether a request waits for memory that one of `size` bytes would free.
  bool is_short(std::size_t size) const;
  std::size_t used() const;

 private:
  struct Pool {
    std::size_t used = 0;
    const Charge* overdraft = nullptr;
  };
  struct Waiter {
    Charge* charge;
    Loop* loop;
    Loop::Task granted;
  };

  Pool& pool_of(const Charge& charge) {
    return charge.size_ > kOrdinaryBytesMax ? large_ : ordinary_;
  }
  bool exceeds_own_share(const Charge& charge) const {
    return charge.granted_ == 0 && *charge.account_ > bytes_max_ / 4;
  }
  bool grant(Charge& charge);
  void grant_waiting();
  void release(Charge& charge);

  const std::size_t bytes_max_;
  mutable std::mutex mutex_;  // also guards the accounts and charges
  Pool ordinary_;
  Pool large_;
  std::size_t excused_ = 0;
  std::list<Waiter> waiting_;
};

}  // namespace oncelog::tools::broker
