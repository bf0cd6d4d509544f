// A broker's end of a connection that has no socket.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "tools/broker/server/session.h"

namespace oncelog::tools::broker {

/// The bytes that a socket would carry. Errors: those of reading the frame's file ranges.
inline Result<std::vector<std::byte>> flatten_frame(const Encoded& frame) {
  std::vector<std::byte> flat;
  flat.reserve(frame.size());
  auto next = frame.bytes.begin();
  for (const Encoded::Insert& insert : frame.inserts) {
    const auto until = frame.bytes.begin() + static_cast<std::ptrdiff_t>(insert.at);
    flat.insert(flat.end(), std::exchange(next, until), until);
    flat.insert(flat.end(), insert.copied.begin(), insert.copied.end());
    if (!insert.copied.empty()) continue;
    const auto size = static_cast<std::size_t>(insert.range.bytes);
    flat.resize(flat.size() + size);
    ONCELOG_TRY_ASSIGN(const auto read, insert.range.file->read_at(insert.range.position,
                                                                   std::span(flat).last(size)));
    if (read != size) return make_error(ErrorCode::kIo, "a file ends within a range to send");
  }
  flat.insert(flat.end(), next, frame.bytes.end());
  return flat;
}

/// Queues requests until its `Session` takes them, as `Connection` does.
class MemoryConnection : public Transport {
 public:
  MemoryConnection(Broker& broker, Loop& loop, std::string client_host, std::string listener = {},
                   std::string principal = kAnonymous)
      : session_(std::make_shared<Session>(broker, loop, *this, std::move(client_host),
                                           std::move(listener), std::move(principal))) {}
  MemoryConnection(const MemoryConnection&) = delete;
  MemoryConnection& operator=(const MemoryConnection&) = delete;
  ~MemoryConnection() override { session_->end(); }

  /// Takes a request without its length.
  void receive(std::span<const std::byte> request) {
    Frame frame{std::shared_ptr<std::byte[]>(new std::byte[request.size()]), request.size()};
    std::ranges::copy(request, frame.bytes().begin());
    waiting_.push_back(std::move(frame));
    ready();
  }
  bool is_ready() const { return session_->is_ready(); }
  bool is_authenticated() const { return session_->is_authenticated(); }
  bool expects_raw_token() const { return session_->expects_raw_token(); }

  void send(Encoded answer) final {
    on_response(answer);
    ready();  // as a connection does once its output has drained
  }
  void ready() final {
    if (std::exchange(running_, true)) return;
    while (!waiting_.empty() && session_->is_ready()) {
      const Frame frame = std::move(waiting_.front());
      waiting_.pop_front();
      session_->begin(frame);
    }
    running_ = false;
  }
  void close(const std::string& why) final {
    on_closed(why);
    session_->end();
  }

 protected:
  /// Ends the session without `on_closed`.
  void end_session() { session_->end(); }

 private:
  virtual void on_response(const Encoded& response) = 0;
  /// The broker has closed the connection.
  virtual void on_closed(const std::string& why) = 0;

  std::shared_ptr<Session> session_;
  std::deque<Frame> waiting_;
  bool running_ = false;
};

}  // namespace oncelog::tools::broker
