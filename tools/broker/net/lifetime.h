// Drops the callbacks of an object that no longer exists.
#pragma once

#include <memory>
#include <utility>

namespace oncelog::tools::broker {

/// THREADS  the owner is destroyed, and guarded functions run, on the loop's.
class Lifetime {
 public:
  Lifetime() = default;
  Lifetime(const Lifetime&) = delete;
  Lifetime& operator=(const Lifetime&) = delete;
  ~Lifetime() = default;

  /// Returns a function that calls `function` while this object exists.
  template <class Function>
  auto guard(Function function) const {
    return [token = std::weak_ptr(token_), function = std::move(function)](auto&&... arguments) {
      if (!token.expired()) function(std::forward<decltype(arguments)>(arguments)...);
    };
  }

 private:
  const std::shared_ptr<char> token_ = std::make_shared<char>();
};

}  // namespace oncelog::tools::broker
