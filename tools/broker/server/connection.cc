// Transfers bytes whenever the socket, the session and the request memory allow it.
#include "tools/broker/server/connection.h"

#include <sys/epoll.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <atomic>
#include <utility>

#include "tools/broker/net/event_log.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/tls/principal_mapper.h"
#include "tools/broker/tls/tls_context.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// Connections share an event loop. So that a busy client cannot starve the others, `run` yields to
/// the loop after this many requests and reads, or this many bytes. `flush` has the same byte
/// limit.
constexpr int kStepsMax = 32;
constexpr std::size_t kTurnBytesMax = 256 << 10;
/// A request up to this size holds too little memory to be worth a disconnection.
constexpr std::size_t kHarmlessBytesMax = 4096;
constexpr std::int64_t kShrinkAfterMs = 1'000;
/// After the responses to a producer's pipelined requests, the connection can wait for all of its
/// next requests, so that they share a commit. After this long, it reads those that have arrived.
constexpr std::int64_t kWindowWaitMs = 2;

void warn_once_of_copying(const Error& error) {
  static std::atomic<bool> has_warned = false;
  if (has_warned.exchange(true)) return;
  log_event(Level::kWarn, "sendfile_failed", "broker",
            text("{}; fetched records are copied through memory instead", to_string(error)));
}

}  // namespace

Connection::Connection(EventLoop& loop, Broker& broker, Descriptor socket, Peer peer,
                       const Limits& limits, RequestMemory& memory)
    : loop_(loop),
      broker_(broker),
      peer_(std::move(peer)),
      stream_(peer_.tls ? peer_.tls->accept(std::move(socket))
                        : std::make_unique<Stream>(std::move(socket))),
      limits_(limits),
      memory_(memory),
      reader_(memory, limits.request_bytes_max),
      deadline_(loop),
      window_deadline_(loop),
      active_ms_(loop.now_ms()) {}

Status Connection::start(Callbacks callbacks) {
  ONCELOG_TRY(loop_.watch(stream_->descriptor(), EPOLLIN | EPOLLOUT | EPOLLRDHUP,
                          [this](std::uint32_t events) { on_events(events); }));
  callbacks_ = std::move(callbacks);
  if (!peer_.tls)
    session_ = std::make_shared<Session>(broker_, loop_, *this, peer_.host, peer_.listener);
  check_authenticated();
  if (is_authenticated_) return {};
  const SecurityOptions& security = broker_.options().security;
  reader_.restrict_to(std::min(limits_.request_bytes_max,
                               static_cast<std::size_t>(security.sasl_request_bytes_max)));
  deadline_.start(security.authentication_timeout_ms, [this, &security] {
    close(text("the client did not complete {} within {} ms",
               session_ ? "SASL authentication" : "the TLS handshake",
               security.authentication_timeout_ms));
  });
  return {};
}

void Connection::on_events(std::uint32_t events) {
  const std::shared_ptr<Connection> self = shared_from_this();
  stream_->notify(events);
  // Before the next check, because a client that rejects the certificate sends an alert and resets.
  if (!session_ && !establish()) return;
  if ((events & (EPOLLERR | EPOLLHUP)) != 0) return close("");
  if ((events & EPOLLOUT) != 0) flush();
  run();
}

/// Continues the TLS handshake, and creates the session when it is complete.
bool Connection::establish() {
  const Result<bool> is_established = stream_->establish();
  if (!is_established.ok()) fail(is_established.error());
  if (!is_established.ok() || !*is_established) return false;
  std::string principal = kAnonymous;
  if (!uses_sasl(broker_.options().security.of(peer_.listener).protocol)) {
    if (const std::optional<std::string> subject = stream_->peer_subject()) {
      const Result<std::string> name = peer_.tls->principals().map(*subject);
      if (!name.ok()) {
        close(name.error().message);
        return false;
      }
      principal = "User:" + *name;
    }
    broker_.authentication_log().succeeded();
  }
  session_ = std::make_shared<Session>(broker_, loop_, *this, peer_.host, peer_.listener,
                                       std::move(principal));
  check_authenticated();
  return true;
}

/// Lifts the restrictions once the client is authenticated.
void Connection::check_authenticated() {
  if (is_authenticated_ || !stream_ || !session_ || !session_->is_authenticated()) return;
  is_authenticated_ = true;
  deadline_.cancel();
  reader_.lift_restriction();
  stream_->read_ahead();
  std::exchange(callbacks_.authenticated, nullptr)();
}

/// Whether the client has closed its side and has no unread request.
bool Connection::is_exhausted() {
  return stream_ && stream_->has_hung_up() && reader_.is_empty() && stream_->is_exhausted();
}

void Connection::run() {
  if (running_) return;
  const std::shared_ptr<Connection> self = shared_from_this();
  running_ = true;
  turn_bytes_ = 0;
  bool has_more = true;
  for (int steps = 0; has_more && steps < kStepsMax && turn_bytes_ < kTurnBytesMax; ++steps)
    has_more = step();
  if (!session_->has_input_ended() && is_exhausted()) session_->end_input();
  running_ = false;
  if (session_->has_input_ended() && is_idle()) return close("");
  if (has_more) loop_.post([self] { self->run(); });
}

/// Handles one request, or reads once. Returns false if the connection must wait for an event.
bool Connection::step() {
  check_authenticated();
  const bool wanted = stream_ && output_.is_empty() && session_->is_ready();
  if (!wanted || finishing_ || waits_for_memory_ || session_->has_input_ended()) return false;
  if (reader_.held() == 0) begun_ms_ = loop_.now_ms();
  Frame frame;
  switch (reader_.next(frame)) {
    case FrameReader::Next::kFrame:
      session_->begin(frame);
      window_.on_begun(frame.size, session_->in_flight());
      return true;
    case FrameReader::Next::kBytes:
      return !waits_for_window() && receive();
    case FrameReader::Next::kMemory:
      wait_for_memory();
      return false;
    case FrameReader::Next::kBad:
      refuse_length();
      return false;
    case FrameReader::Next::kOutOfMemory:
      close(text("out of memory for a request of {} bytes", reader_.held()));
      return false;
  }
  return false;
}

void Connection::refuse_length() {
  const std::size_t size = reader_.claimed_size();
  if (!peer_.tls && looks_like_tls(size)) {
    log_failure(
        "the client began a TLS handshake on a listener without TLS; its security.protocol must be "
        "PLAINTEXT or SASL_PLAINTEXT");
    close("");
  } else if (is_authenticated_) {
    close(text("invalid request length (limit {} bytes)", reader_.size_max()));
  } else {
    close(text("invalid request length {} before SASL authentication (limit {} bytes)", size,
               reader_.size_max()));
  }
}

void Connection::wait_for_memory() {
  waits_for_memory_ = true;
  reader_.wait_for_memory(loop_, guard(weak_from_this(), [this, since_ms = loop_.now_ms()] {
                            active_ms_ = loop_.now_ms();
                            begun_ms_ += active_ms_ - since_ms;  // exclude the wait for memory
                            waits_for_memory_ = false;
                            run();
                          }));
}

bool Connection::waits_for_window() {
  if (!window_.is_waiting() || !reader_.is_empty()) return false;
  int unread = 0;
  if (::ioctl(stream_->descriptor(), FIONREAD, &unread) != 0) return false;
  window_.on_arrived(static_cast<std::size_t>(unread));
  if (!window_.is_waiting()) {
    window_deadline_.cancel();
  } else if (!window_deadline_.is_pending()) {
    window_deadline_.start(kWindowWaitMs, [this] {
      if (session_->is_idle()) window_.on_missed();
      run();
    });
  }
  return window_.is_waiting();
}

bool Connection::receive() {
  if (!stream_->is_readable()) return false;
  const Result<std::size_t> count = stream_->read(reader_.room());
  if (!count.ok()) {
    if (count.error().code == ErrorCode::kIo) {
      session_->end_input();
    } else {
      fail(count.error());
    }
    return false;
  }
  if (*count == 0) return true;
  reader_.received(*count);
  turn_bytes_ += *count;
  active_ms_ = loop_.now_ms();
  return true;
}

void Connection::send(Encoded response) {
  check_authenticated();
  output_.add(std::move(response));
  window_deadline_.cancel();  // it starts again once the response is sent
  if (session_->is_idle()) return flush();
  // One commit completes several pipelined requests. Sending their responses together saves system
  // calls, and the client's next requests then arrive together and share a commit again.
  flush_later();
}

void Connection::flush_later() {
  if (std::exchange(flush_posted_, true)) return;
  loop_.post([self = shared_from_this()] {
    self->flush_posted_ = false;
    self->flush();
  });
}

void Connection::flush() {
  if (!stream_ || output_.is_empty()) return;
  const Result<bool> has_more = output_.send_up_to(*stream_, kTurnBytesMax);
  if (!has_more.ok()) {
    flush_posted_ = false;  // `close` must not continue after a gap
    return fail(has_more.error());
  }
  if (const auto& error = output_.sendfile_error()) warn_once_of_copying(*error);
  active_ms_ = loop_.now_ms();
  if (*has_more) flush_later();
  if (output_.is_empty()) run();
}

/// Whether a slowly arriving request holds memory that other connections wait for.
bool Connection::is_in_the_way() const {
  if (reader_.held() <= kHarmlessBytesMax || !memory_.is_short(reader_.held())) return false;
  const std::int64_t now_ms = loop_.now_ms();
  const auto allowed_ms =
      static_cast<std::int64_t>(reader_.received_bytes()) / limits_.hurry_bytes_per_ms;
  return now_ms - std::max(active_ms_, begun_ms_) > limits_.hurry_ms ||
         now_ms - begun_ms_ > limits_.hurry_ms + allowed_ms;
}

void Connection::check_time() {
  if (!is_authenticated_) return;  // `deadline_` applies
  const std::int64_t silence_ms = loop_.now_ms() - active_ms_;
  if (silence_ms >= kShrinkAfterMs) reader_.shrink();
  const bool waits_for_rest = !reader_.is_empty() && session_->is_ready() && !waits_for_memory_;
  const bool waits_for_client = session_->is_idle() || !output_.is_empty();
  // Nothing is read while a response is unsent, so the next request may well be complete.
  const bool is_silent = output_.is_empty() && silence_ms > limits_.silence_ms;
  if (waits_for_rest && (is_silent || is_in_the_way())) {
    close("timed out waiting for the rest of a request");
  } else if ((waits_for_client && silence_ms > limits_.idle_ms) ||
             (session_->has_input_ended() && is_silent)) {
    close("");
  }
}

/// Logs TLS and file errors. A client that went away is not worth a line.
void Connection::fail(const Error& error) {
  const bool is_notable = error.code == ErrorCode::kPolicyViolation || !error.path.empty();
  close(is_notable ? to_string(error) : "");
}

void Connection::log_failure(const std::string& why) {
  broker_.authentication_log().failed(
      loop_.now_ms(), peer_.host,
      peer_.listener.empty() ? why : text("listener {}: {}", peer_.listener, why));
}

void Connection::close(const std::string& why) {
  if (!stream_) return;
  if (!why.empty() && is_authenticated_) {
    log_event(Level::kWarn, "hung_up", text("{}:{}", peer_.host, peer_.port), why);
  } else if (!why.empty()) {
    log_failure(why);
  }
  if (flush_posted_) (void)output_.send_to(*stream_);  // best effort
  loop_.forget(stream_->descriptor());
  stream_ = nullptr;
  reader_.abandon();
  deadline_.cancel();
  window_deadline_.cancel();
  if (session_) session_->end();
  loop_.post(std::exchange(callbacks_.closed, nullptr));
}

}  // namespace oncelog::tools::broker
