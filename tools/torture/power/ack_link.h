// Records a writer's events where they survive its power loss: on another disk or machine.
//
// A request is recorded before the log sees it, so the disk never has a batch that the record
// lacks. A response is sent with the next request or by `push`. Losing one weakens the check, but
// cannot cause a false alarm.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "tools/torture/check/event.h"

namespace oncelog::torture {

/// THREADS  one thread.
class AckLink : public EventSink {
 public:
  /// `where` is "host:port" or a missing or empty file. An event counts as recorded once the peer's
  /// TCP has acknowledged it, or once fdatasync has returned. The peer may be netcat or `torture
  /// power --collect`. If recording fails later, `failed` is called and must not return.
  static Result<std::unique_ptr<AckLink>> open(const std::string& where, std::uint64_t seed,
                                               std::function<void(const Error&)> failed);
  /// Whether `open` takes `where` as "host:port" rather than as a path.
  static bool is_address(const std::string& where);
  AckLink(const AckLink&) = delete;
  AckLink& operator=(const AckLink&) = delete;
  ~AckLink() override;

  void record(const Event& event) override;
  /// Records all buffered events before it returns.
  void push();
  std::uint64_t events() const { return events_; }

 private:
  AckLink(int descriptor, bool is_socket, std::function<void(const Error&)> failed)
      : descriptor_(descriptor), is_socket_(is_socket), failed_(std::move(failed)) {}
  Status send();
  Status wait_for_peer() const;

  int descriptor_;
  bool is_socket_;
  std::function<void(const Error&)> failed_;
  std::vector<std::byte> pending_;
  std::uint64_t events_ = 0;
};

}  // namespace oncelog::torture
