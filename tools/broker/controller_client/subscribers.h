// Callbacks that stay registered for as long as their owners keep a token.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace oncelog::tools::broker {

/// Dropping it ends the subscription.
using Subscription = std::shared_ptr<void>;

/// THREADS  one.
template <class... Arguments>
class Subscribers {
 public:
  using Callback = std::function<void(Arguments...)>;

  [[nodiscard]] Subscription add(Callback callback) {
    std::erase_if(callbacks_, [](const auto& entry) { return entry.expired(); });
    auto held = std::make_shared<Callback>(std::move(callback));
    callbacks_.push_back(held);
    return held;
  }
  /// In the order of subscription. A callback may add and end subscriptions.
  void notify(Arguments... arguments) const {
    for (const std::weak_ptr<Callback>& entry : std::vector(callbacks_)) {
      if (const std::shared_ptr<Callback> callback = entry.lock()) (*callback)(arguments...);
    }
  }

 private:
  std::vector<std::weak_ptr<Callback>> callbacks_;
};

}  // namespace oncelog::tools::broker
