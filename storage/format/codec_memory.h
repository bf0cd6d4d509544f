// The memory that a thread keeps for the codecs between batches. Setting up a codec takes several
// times as long as a small batch.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>

namespace oncelog {

/// Each part is allocated at its first use. One that has grown past its limit is freed.
inline constexpr std::size_t kKeptOutputBytes = std::size_t{256} << 10;
inline constexpr std::size_t kKeptInflaterBytesMax = std::size_t{160} << 10;
inline constexpr std::size_t kKeptZstdDecoderBytesMax = std::size_t{256} << 10;
inline constexpr std::size_t kKeptZstdEncoderBytesMax = std::size_t{1280} << 10;
static_assert(kKeptOutputBytes + kKeptInflaterBytesMax + kKeptZstdDecoderBytesMax +
                  kKeptZstdEncoderBytesMax <
              std::size_t{2} << 20);

/// Borrows the calling thread's `T` for a scope, or creates one without zeroing it. The thread
/// keeps it afterwards if `T::is_worth_keeping()`.
///
/// Also works while the thread ends, as in the destructor of a static Producer.
template <class T>
class ThreadLoan {
 public:
  ThreadLoan() : object_(std::exchange(slot().kept, nullptr)) {
    if (object_ == nullptr) object_ = std::make_unique_for_overwrite<T>();
  }
  ThreadLoan(const ThreadLoan&) = delete;
  ThreadLoan& operator=(const ThreadLoan&) = delete;
  ~ThreadLoan() {
    Slot& own = slot();
    if (own.has_ended || own.kept != nullptr || !object_->is_worth_keeping()) return;
    thread_local const Cleanup cleanup{};
    own.kept = object_.release();
  }

  T* operator->() const { return object_.get(); }

 private:
  /// Has no destructor, so that it stays usable while the thread's other objects are destroyed.
  struct Slot {
    T* kept = nullptr;
    bool has_ended = false;
  };
  struct Cleanup {
    Cleanup() = default;
    Cleanup(const Cleanup&) = delete;
    Cleanup& operator=(const Cleanup&) = delete;
    ~Cleanup() {
      slot().has_ended = true;
      delete std::exchange(slot().kept, nullptr);
    }
  };

  static Slot& slot() {
    thread_local Slot own;
    return own;
  }

  std::unique_ptr<T> object_;
};

}  // namespace oncelog
