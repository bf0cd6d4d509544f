// The peer of an AckLink, which appends the received events to a file.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "oncelog/result.h"

namespace oncelog::torture {

class Collector {
 public:
  /// Listens on all addresses; port 0: any free one.
  static Result<Collector> listen(std::uint16_t port);
  Collector(const Collector&) = delete;
  Collector& operator=(const Collector&) = delete;
  Collector(Collector&& other) noexcept
      : listener_(std::exchange(other.listener_, -1)), port_(other.port_) {}
  Collector& operator=(Collector&&) = delete;
  ~Collector();

  std::uint16_t port() const { return port_; }
  /// Serves one writer until it disconnects, and returns the number of bytes. The file must be
  /// missing or empty. It has every piece that got a reply, even if this process is killed.
  Result<std::uint64_t> collect(const std::string& path) const;

 private:
  Collector(int listener, std::uint16_t port) : listener_(listener), port_(port) {}
  int listener_;
  std::uint16_t port_;
};

}  // namespace oncelog::torture
