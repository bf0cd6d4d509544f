// The network loops of the real broker, and their threads.
#pragma once

#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "tools/broker/net/event_loop.h"

namespace oncelog::tools::broker {

/// LIFETIME  call `stop` before the broker closes, and destroy this after the broker. The
/// destructor also clears the main loop, whose tasks refer to the others.
class NetworkThreads {
 public:
  /// With a `count` of 1 there is no thread, because the main loop serves the connections.
  static Result<std::unique_ptr<NetworkThreads>> make(EventLoop& main, std::int32_t count);
  /// The number of CPUs in the process's affinity mask.
  static std::int32_t allowed_cpus();
  /// Follows `cpus`, or the lowest CPU quota of the process's control groups if that is less.
  /// `root` precedes /proc and /sys.
  static std::int32_t default_count(std::int32_t cpus = allowed_cpus(),
                                    const std::string& root = "");

  explicit NetworkThreads(EventLoop& main) : main_(main) {}
  NetworkThreads(const NetworkThreads&) = delete;
  NetworkThreads& operator=(const NetworkThreads&) = delete;
  ~NetworkThreads();

  /// Empty if the main loop serves the connections.
  std::vector<EventLoop*> loops() const;
  Status start();
  void stop();

 private:
  EventLoop& main_;
  std::vector<std::unique_ptr<EventLoop>> loops_;
  std::vector<std::thread> threads_;
};

}  // namespace oncelog::tools::broker
