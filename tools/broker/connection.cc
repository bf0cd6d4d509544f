// Moving bytes as far as socket, session and memory allow, whenever one of them allows more.
#include "tools/broker/connection.h"

#include <sys/epoll.h>
#include <sys/socket.h>

#include <atomic>
#include <cerrno>
#include <utility>

#include "tools/broker/event_log.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// Then others have their turn.
constexpr int kStepsMax = 32;

void warn_once_of_copying(const Error& error) {
  static std::atomic<bool> has_warned = false;
  if (has_warned.exchange(true)) return;
  log_event(Level::kWarn, "sendfile_failed", "broker",
            text("{}; fetched records are copied through memory instead", to_string(error)));
}

}  // namespace

Connection::Connection(EventLoop& loop, Descriptor socket, Peer peer, const Limits& limits,
                       RequestMemory& memory)
    : loop_(loop),
      socket_(std::move(socket)),
      peer_(std::move(peer)),
      limits_(limits),
      memory_(memory),
      reader_(memory, limits.request_bytes_max),
      active_ms_(loop.now_ms()) {}

Status Connection::start(Broker& broker, std::function<void()> closed) {
  session_ = std::make_shared<Session>(broker, *this, peer_.host, peer_.listener);
  closed_ = std::move(closed);
  return loop_.watch(socket_.get(), EPOLLIN | EPOLLOUT | EPOLLRDHUP,
                     [this](std::uint32_t events) { on_events(events); });
}

void Connection::on_events(std::uint32_t events) {
  const std::shared_ptr<Connection> self = shared_from_this();
  if ((events & (EPOLLERR | EPOLLHUP)) != 0) return close("");
  if ((events & EPOLLRDHUP) != 0) hung_up_ = true;
  if ((events & (EPOLLIN | EPOLLRDHUP)) != 0) readable_ = true;
  if ((events & EPOLLOUT) != 0) flush();
  run();
  if (hung_up_ && is_abandoned()) close("");
}

/// Whether nobody waits for the answers under way, and nothing else was asked.
bool Connection::is_abandoned() const {
  char next = 0;
  return socket_.is_open() && reader_.is_empty() &&
         ::recv(socket_.get(), &next, 1, MSG_PEEK | MSG_DONTWAIT) == 0;
}

void Connection::run() {
  if (running_) return;
  const std::shared_ptr<Connection> self = shared_from_this();
  running_ = true;
  int steps = 0;
  while (steps < kStepsMax && step())
    ++steps;
  running_ = false;
  if (steps == kStepsMax) loop_.post([self] { self->run(); });
}

/// One request, or one read. False: something has to happen first.
bool Connection::step() {
  const bool wanted = socket_.is_open() && output_.is_empty() && session_->is_ready();
  if (!wanted || finishing_ || waits_for_memory_) return false;
  Frame frame;
  switch (reader_.next(frame)) {
    case FrameReader::Next::kFrame:
      session_->begin(frame);
      return true;
    case FrameReader::Next::kBytes:
      return receive();
    case FrameReader::Next::kMemory:
      wait_for_memory();
      return false;
    case FrameReader::Next::kBad:
      close(text("invalid request length (limit {} bytes)", limits_.request_bytes_max));
      return false;
  }
  return false;
}

void Connection::wait_for_memory() {
  waits_for_memory_ = true;
  memory_.when_freed([weak = weak_from_this()] {
    const std::shared_ptr<Connection> self = weak.lock();
    if (!self) return;
    self->waits_for_memory_ = false;
    self->run();
  });
}

bool Connection::receive() {
  if (ended_) close("");
  if (ended_ || !readable_) return false;
  const std::span<std::byte> room = reader_.room();
  const ssize_t count = ::recv(socket_.get(), room.data(), room.size(), 0);
  if (count < 0) {
    if (errno == EINTR) return true;
    readable_ = false;
    if (errno != EAGAIN) close("");
    return false;
  }
  if (reader_.held() == 0) begun_ms_ = loop_.now_ms();
  ended_ = count == 0;
  // Less than there was room for: the socket is empty, and an event tells when it no longer is.
  readable_ = hung_up_ || count == std::ssize(room);
  reader_.received(static_cast<std::size_t>(count));
  active_ms_ = loop_.now_ms();
  return true;
}

void Connection::send(Encoded answer) {
  output_.add(std::move(answer));
  if (session_->is_idle()) return flush();
  // One commit completes several pipelined requests. Sending their responses together saves system
  // calls, and the client's next requests then arrive together and share a commit again.
  if (std::exchange(flush_posted_, true)) return;
  loop_.post([self = shared_from_this()] {
    self->flush_posted_ = false;
    self->flush();
  });
}

void Connection::flush() {
  if (!socket_.is_open() || output_.is_empty()) return;
  if (const Status sent = output_.send_to(socket_.get()); !sent.ok())
    return close(sent.error().path.empty() ? "" : to_string(sent.error()));
  if (const auto& error = output_.sendfile_error()) warn_once_of_copying(*error);
  active_ms_ = loop_.now_ms();
  if (output_.is_empty()) run();
}

/// Whether others wait for memory that a request was given which hardly comes.
bool Connection::is_in_the_way() const {
  if (!memory_.is_short() || reader_.held() <= RequestMemory::kSmallBytes) return false;
  const std::int64_t now_ms = loop_.now_ms();
  const auto came_in_ms = static_cast<std::int64_t>(reader_.came()) / limits_.hurry_bytes_per_ms;
  return now_ms - active_ms_ > limits_.hurry_ms ||
         now_ms - begun_ms_ > limits_.hurry_ms + came_in_ms;
}

void Connection::check_time() {
  const std::int64_t silence_ms = loop_.now_ms() - active_ms_;
  const bool waits_for_rest = !reader_.is_empty() && session_->is_ready() && !waits_for_memory_;
  const bool waits_for_client = session_->is_idle() || !output_.is_empty();
  if (waits_for_rest && (silence_ms > limits_.silence_ms || is_in_the_way())) {
    close("timed out waiting for the rest of a request");
  } else if (waits_for_client && silence_ms > limits_.idle_ms) {
    close("");
  }
}

void Connection::close(const std::string& why) {
  if (!socket_.is_open()) return;
  if (!why.empty()) log_event(Level::kWarn, "hung_up", text("{}:{}", peer_.host, peer_.port), why);
  if (flush_posted_) (void)output_.send_to(socket_.get());  // best effort
  loop_.forget(socket_.get());
  socket_ = {};
  session_->end();
  loop_.post(std::exchange(closed_, nullptr));
}

}  // namespace oncelog::tools::broker
