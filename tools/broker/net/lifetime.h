// Drops the callbacks of an object that no longer exists.
//
// Every callback that captures `this` and can outlive it goes through `guard`:
//
//   loop.post(guard(lifetime_, [this] { retry(); }));         // the object has one owner
//   loop.post(guard(weak_from_this(), [this] { retry(); }));  // it is shared
//
// THREADS  owners are destroyed, and guarded functions run, on the loop's.
#pragma once

#include <memory>
#include <utility>

namespace oncelog::tools::broker {

/// A member of an object that is not owned by a shared_ptr.
class Lifetime {
 public:
  using Token = std::weak_ptr<const void>;

  Lifetime() = default;
  Lifetime(const Lifetime&) = delete;
  Lifetime& operator=(const Lifetime&) = delete;
  ~Lifetime() = default;

  /// Expires with this object. For code that continues after a call that may destroy the owner.
  Token token() const { return token_; }
  /// Drops the callbacks that were guarded so far.
  void restart() { token_ = std::make_shared<char>(); }

 private:
  std::shared_ptr<char> token_ = std::make_shared<char>();
};

/// Returns a function that calls `function` only while `lifetime` lasts.
template <class Function>
auto guard(const Lifetime& lifetime, Function function) {
  return [token = lifetime.token(), function = std::move(function)](auto&&... arguments) {
    if (!token.expired()) function(std::forward<decltype(arguments)>(arguments)...);
  };
}

/// Returns a function that calls `function` only while `owner` exists, and keeps it for that call.
template <class Owner, class Function>
auto guard(std::weak_ptr<Owner> owner, Function function) {
  return [owner = std::move(owner), function = std::move(function)](auto&&... arguments) {
    if (const std::shared_ptr<Owner> kept = owner.lock())
      function(std::forward<decltype(arguments)>(arguments)...);
  };
}

}  // namespace oncelog::tools::broker
