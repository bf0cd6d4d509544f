// Where a writer records its events so that they outlive the power: a file or another machine.
//
// What is asked of a log is safe before the log sees it, else a batch on the disk could be one that
// the record does not know. What was answered is sent along with the next question, and by `push`:
// an answer that is lost makes the check weaker, never wrong.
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
  /// "host:port", a TCP connection: safe is what the other machine has acknowledged, be it netcat
  /// or `torture power --collect`. Else a file, on another disk, that is missing or empty: safe is
  /// what fdatasync has returned for. `failed` is called, and must not return, when that fails
  /// later: the writer cannot go on.
  static Result<std::unique_ptr<AckLink>> open(const std::string& where, std::uint64_t seed,
                                               std::function<void(const Error&)> failed);
  /// Whether `open` takes `where` as "host:port" rather than as a path.
  static bool is_address(const std::string& where);
  AckLink(const AckLink&) = delete;
  AckLink& operator=(const AckLink&) = delete;
  ~AckLink() override;

  void record(const Event& event) override;
  /// Everything that was recorded is safe when it returns.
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
