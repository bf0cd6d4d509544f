// What runs where callers' callbacks may, and is destroyed there.
#pragma once

namespace oncelog {

class ShardCallback {
 public:
  ShardCallback() = default;
  ShardCallback(const ShardCallback&) = delete;
  ShardCallback& operator=(const ShardCallback&) = delete;
  virtual ~ShardCallback() = default;
  virtual void run() = 0;
};

}  // namespace oncelog
