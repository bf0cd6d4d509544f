// Limits the memory of requests that are being received or processed.
//
// A Produce request is appended without a copy, so it holds its memory until it is written. At the
// limit, connections are not read, which passes a slow disk's backpressure to the clients.
//
// * A request is charged in steps as its bytes arrive, not for the length that it claims.
// * A connection starts no further request while it holds a quarter of the limit.
// * Large requests share half of the limit, so slow uploads cannot stop ordinary producers.
// * One large and one ordinary request may exceed the limit, or partial requests could deadlock.
// * A small request does not wait if its connection holds no other memory, so heartbeats and
//   fetches continue while producers are blocked. The number of connections bounds these requests,
//   but not those that closed connections leave. Once those have half of the limit, Produce waits.
// * A complete request never waits for this memory. Batches that grow in validation wait only until
//   earlier such batches, which also share half of the limit, are written.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <utility>

#include "tools/broker/net/loop.h"

namespace oncelog::tools::broker {

/// THREADS  any. LIFETIME  its charges keep it alive.
class RequestMemory : public std::enable_shared_from_this<RequestMemory> {
  /// The reason that a request waits. Each has a queue.
  enum class Lack : std::uint8_t { kLarge, kOrdinary, kSmall, kAbandoned, kGrowth, kOwnShare };

 public:
  /// The first step, and the size of the largest small request.
  static constexpr std::size_t kFirstStepBytes = 64 << 10;
  static constexpr std::size_t kOrdinaryBytesMax = 2 << 20;

  class Charge;

  /// The memory of one connection.
  class Account {
    friend class RequestMemory;
    std::size_t used_ = 0;
    std::size_t grown_ = 0;  // part of `used_`
    Charge* waiting_ = nullptr;
    bool is_closed_ = false;
  };

  /// The memory of one request, until this is destroyed.
  class Charge {
   public:
    Charge(RequestMemory& memory, std::shared_ptr<Account> account, std::size_t size,
           bool is_produce)
        : memory_(memory.shared_from_this()),
          account_(std::move(account)),
          size_(size),
          is_produce_(is_produce) {}
    Charge(const Charge&) = delete;
    Charge& operator=(const Charge&) = delete;
    ~Charge() { memory_->release(*this); }

    /// Returns the bytes that the request may have, after trying to make them more than `received`.
    std::size_t extend(std::size_t received);
    /// Posts `granted` to `loop` when `extend` has more.
    void wait(Loop& loop, Loop::Task granted);
    /// Charges memory that the handler already uses. It may exceed every limit.
    void add(std::size_t bytes);
    /// Charges the `bytes` that the request's batches will take after validation, and then posts
    /// `ended` to `loop`. With `is_retried`, the wait also ends when the connection closes, since
    /// its client cannot get a response. REQUIRES: the request is complete, and `bytes` > 0.
    void grow(std::size_t bytes, bool is_retried, Loop& loop, Loop::Task ended);
    /// Whether `grow` has charged its bytes. REQUIRES: its wait has ended.
    bool has_grown() const { return grown_ > 0; }

   private:
    friend class RequestMemory;
    const std::shared_ptr<RequestMemory> memory_;
    const std::shared_ptr<Account> account_;
    const std::size_t size_;
    const bool is_produce_;
    std::size_t granted_ = 0;  // of `size_`
    std::size_t grown_ = 0;
    std::size_t used_ = 0;  // these two, and the added bytes
    // While it waits.
    std::size_t wanted_growth_ = 0;
    bool is_retried_ = false;
    std::optional<Lack> lack_;
    std::list<Charge*>::iterator place_;
    Loop* loop_ = nullptr;
    Loop::Task on_granted_;
  };

  explicit RequestMemory(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  /// Call it once, when the account's connection has closed.
  void abandon(Account& account);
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

  Pool& pool_of(const Charge& charge) {
    return charge.size_ > kOrdinaryBytesMax ? large_ : ordinary_;
  }
  std::list<Charge*>& queue(Lack lack) { return queues_.at(std::to_underlying(lack)); }
  bool has_waiting(Lack lack) const { return !queues_.at(std::to_underlying(lack)).empty(); }
  std::size_t half_max() const { return bytes_max_ / 2 + excused_; }
  std::optional<Lack> admit_step(Charge& charge, std::size_t step);
  std::optional<Lack> grant(Charge& charge);
  void take(Charge& charge, std::size_t bytes);
  void set_lack(Charge& charge, std::optional<Lack> lack);
  void retry(Charge& charge);
  void grant_waiting();
  void release(Charge& charge);

  const std::size_t bytes_max_;
  mutable std::mutex mutex_;  // also guards the accounts and charges
  Pool ordinary_;
  Pool large_;
  std::size_t grown_ = 0;      // part of the pools' bytes
  std::size_t abandoned_ = 0;  // the part that closed connections hold, without their growth
  std::size_t excused_ = 0;
  std::array<std::list<Charge*>, std::to_underlying(Lack::kOwnShare) + 1> queues_;
};

/// A request's bytes, without the length in front.
struct Frame {
  std::shared_ptr<std::byte[]> memory;  // NOLINT(modernize-avoid-c-arrays)
  std::size_t size = 0;
  RequestMemory::Charge* charge = nullptr;  ///< owned by `memory`; null if it is not counted
  std::span<std::byte> bytes() const { return {memory.get(), size}; }
};

}  // namespace oncelog::tools::broker
