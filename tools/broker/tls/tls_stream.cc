// OpenSSL reads and writes only memory here, and this file moves the bytes to and from the socket.
// One system call thereby carries several records, and an idle connection holds no buffer.
#include "tools/broker/tls/tls_stream.h"

#include <sys/epoll.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>
#include <vector>

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "tools/broker/tls/client_hello_limit.h"
#include "tools/broker/tls/distinguished_name.h"
#include "tools/broker/tls/openssl.h"
#include "tools/broker/tls/tls_errors.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// The size of a read until the peer is authenticated.
constexpr std::size_t kSmallReadBytes = 2 << 10;
/// OpenSSL skips some messages, of which a peer could otherwise send any number.
constexpr std::size_t kHandshakeBytesMax = 256 << 10;
/// A piece, and room for the alerts with which OpenSSL answers a peer that does not read.
constexpr std::size_t kUnsentBytesMax = Stream::kPieceBytes + (32 << 10);

using ByteBuffer = std::vector<std::byte>;

/// The records that OpenSSL has written during the current call.
ByteBuffer& written_records() {
  thread_local ByteBuffer records;
  return records;
}

/// A large read buffer that no stream is using, or an empty one.
ByteBuffer& spare_read_buffer() {
  thread_local ByteBuffer buffer;
  return buffer;
}

Error tls_failure(std::string message) {
  return make_error(ErrorCode::kPolicyViolation, std::move(message));
}

bool is_ip_address(const std::string& host) {
  in6_addr address{};
  return ::inet_pton(AF_INET, host.c_str(), &address) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), &address) == 1;
}

class TlsStream final : public Stream {
 public:
  TlsStream(Descriptor socket, std::shared_ptr<SSL_CTX> context, TlsRole role)
      : Stream(std::move(socket)), context_(std::move(context)), role_(std::move(role)) {}
  TlsStream(const TlsStream&) = delete;
  TlsStream& operator=(const TlsStream&) = delete;
  ~TlsStream() override;

  bool is_encrypted() const override { return true; }
  Result<bool> establish() override;
  std::optional<std::string> peer_subject() const override;
  void read_ahead() override { reads_ahead_ = true; }

  bool is_readable() const override {
    return may_decrypt_ || !failure_.ok() || Stream::is_readable();
  }
  Result<std::size_t> read(std::span<std::byte> room) override;
  bool is_exhausted() override;
  Result<std::size_t> write(std::span<const std::byte> bytes, bool has_more) override;
  Result<bool> flush() override;

 private:
  static const BIO_METHOD* bio_method();
  static int read_bio(BIO* bio, char* room, std::size_t size, std::size_t* count);
  static int on_verified(int is_valid, X509_STORE_CTX* verification);

  Status begin();
  bool expect_host();
  bool receive();
  Status check_handshake(std::span<const std::byte> bytes);
  Error explain_lost_connection(Error error) const;
  void stopped(int result);
  void transmit(bool has_more);
  Error explain_failed_send();

  const std::shared_ptr<SSL_CTX> context_;
  const TlsRole role_;
  OpensslPtr<SSL, SSL_free> ssl_;  // of a server: null until the client sends something
  ClientHelloLimit hello_limit_;
  std::size_t handshake_bytes_ = 0;  // received
  ByteBuffer input_;
  std::span<const std::byte> unread_;  // of input_
  ByteBuffer unsent_;
  Status failure_;            // of receiving or of OpenSSL
  Status send_failure_;       // of the socket
  std::string rejection_;     // of the peer's certificate
  bool may_decrypt_ = false;  // OpenSSL has not asked for more bytes since it last got some
  bool is_established_ = false;
  bool has_decrypted_ = false;
  bool reads_ahead_ = false;
};

const BIO_METHOD* TlsStream::bio_method() {
  static const BIO_METHOD* const shared = [] {
    BIO_METHOD* const method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "stream");
    if (method == nullptr) return method;
    BIO_meth_set_read_ex(method, read_bio);
    BIO_meth_set_write_ex(method, [](BIO*, const char* data, std::size_t size, std::size_t* count) {
      const std::span<const std::byte> bytes = std::as_bytes(std::span(data, size));
      written_records().insert(written_records().end(), bytes.begin(), bytes.end());
      *count = size;
      return 1;
    });
    BIO_meth_set_ctrl(
        method, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return method;
  }();
  return shared;
}

int TlsStream::read_bio(BIO* bio, char* room, std::size_t size, std::size_t* count) {
  std::span<const std::byte>& unread = static_cast<TlsStream*>(BIO_get_data(bio))->unread_;
  BIO_clear_retry_flags(bio);
  *count = std::min(size, unread.size());
  if (*count == 0) {
    BIO_set_retry_read(bio);
    return 0;
  }
  std::memcpy(room, unread.data(), *count);
  unread = unread.subspan(*count);
  return 1;
}

int TlsStream::on_verified(int is_valid, X509_STORE_CTX* verification) {
  if (is_valid == 1) return 1;
  const auto* const ssl = static_cast<const SSL*>(
      X509_STORE_CTX_get_ex_data(verification, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto* const stream = static_cast<TlsStream*>(SSL_get_app_data(ssl));
  stream->rejection_ = explain_rejected_certificate(verification, stream->role_.host);
  return 0;
}

TlsStream::~TlsStream() {
  const bool is_usable = failure_.ok() || failure_.error().code == ErrorCode::kIo;  // see `write`
  if (!is_established_ || !is_usable || !unsent_.empty()) return;
  SSL_shutdown(ssl_.get());  // close_notify
  ERR_clear_error();
  transmit(false);
}

Status TlsStream::begin() {
  ERR_clear_error();
  ssl_.reset(SSL_new(context_.get()));
  BIO* const bio = ssl_ && bio_method() != nullptr ? BIO_new(bio_method()) : nullptr;
  if (bio == nullptr) return tls_failure("cannot set up TLS: " + take_openssl_error());
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_.get(), bio, bio);
  SSL_set_app_data(ssl_.get(), this);
  if (role_.is_client) {
    SSL_set_connect_state(ssl_.get());
    SSL_set_verify(ssl_.get(), SSL_VERIFY_PEER, on_verified);
    if (!expect_host()) return tls_failure(text("'{}' is not a valid host name", role_.host));
    may_decrypt_ = true;  // the client sends first
    return {};
  }
  SSL_set_accept_state(ssl_.get());
  SSL_set_max_cert_list(ssl_.get(), ClientHelloLimit::kMessageBytesMax);
  if (role_.client_auth != ClientAuth::kNone) {
    const bool is_required = role_.client_auth == ClientAuth::kRequired;
    SSL_set_verify(ssl_.get(),
                   SSL_VERIFY_PEER | (is_required ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0),
                   on_verified);
  }
  return {};
}

/// Sets the name for SNI and for verification.
bool TlsStream::expect_host() {
  X509_VERIFY_PARAM* const parameters = SSL_get0_param(ssl_.get());
  std::string host = role_.host.substr(0, role_.host.find('%'));  // without an IPv6 zone
  if (is_ip_address(host))
    return !role_.verifies_host || X509_VERIFY_PARAM_set1_ip_asc(parameters, host.c_str()) == 1;
  if (host.ends_with('.')) host.pop_back();
  // OpenSSL would take these as "any name" and "any subdomain".
  if (host.empty() || host.starts_with('.')) return false;
  return SSL_ctrl(ssl_.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
                  host.data()) == 1 &&
         (!role_.verifies_host ||
          X509_VERIFY_PARAM_set1_host(parameters, host.data(), host.size()) == 1);
}

Result<bool> TlsStream::establish() {
  if (role_.is_client && !ssl_ && failure_.ok()) failure_ = begin();
  while (!is_established_ && failure_.ok() && is_readable()) {
    if (!receive()) continue;
    ERR_clear_error();
    const int result = SSL_do_handshake(ssl_.get());
    is_established_ = result == 1;
    if (!is_established_) stopped(result);
    transmit(false);
  }
  if (!failure_.ok()) return failure_.error();
  ONCELOG_TRY_ASSIGN(const bool is_flushed, flush());
  return is_established_ && is_flushed;
}

std::optional<std::string> TlsStream::peer_subject() const {
  const X509* const certificate = is_established_ ? SSL_get0_peer_certificate(ssl_.get()) : nullptr;
  if (certificate == nullptr) return std::nullopt;
  return java_name_of(X509_get_subject_name(certificate));
}

/// Reads from the socket once if OpenSSL needs bytes. Returns whether OpenSSL can continue.
bool TlsStream::receive() {
  if (!failure_.ok()) return false;
  if (may_decrypt_ || !Stream::is_readable()) return may_decrypt_;
  if (reads_ahead_) input_.swap(spare_read_buffer());
  input_.resize(reads_ahead_ ? kPieceBytes : kSmallReadBytes);
  Result<std::size_t> count = Stream::read(input_);
  if (!count.ok()) {
    failure_ = explain_lost_connection(std::move(count).error());
    return false;
  }
  unread_ = std::span(input_).first(*count);
  if (!is_established_ && !unread_.empty()) failure_ = check_handshake(unread_);
  may_decrypt_ = failure_.ok() && ssl_ != nullptr;
  return may_decrypt_;
}

Status TlsStream::check_handshake(std::span<const std::byte> bytes) {
  const bool is_first = handshake_bytes_ == 0;
  handshake_bytes_ += bytes.size();
  if (handshake_bytes_ > kHandshakeBytesMax)
    return tls_failure(text("the TLS handshake is larger than {} bytes", kHandshakeBytesMax));
  const int record_type = std::to_integer<int>(bytes.front());
  if (role_.is_client) {
    if (!is_first || record_type == SSL3_RT_HANDSHAKE || record_type == SSL3_RT_ALERT) return {};
    return tls_failure("the peer does not use TLS; its listener must use SSL or SASL_SSL");
  }
  if (is_first && record_type != SSL3_RT_HANDSHAKE) {
    // Clients recognize an alert, and then suggest security.protocol to their user.
    constexpr std::array<unsigned char, 7> kAlert{SSL3_RT_ALERT,          3, 3, 0, 2, SSL3_AL_FATAL,
                                                  SSL_AD_PROTOCOL_VERSION};
    (void)Stream::write(std::as_bytes(std::span(kAlert)), false);
    return tls_failure(
        "the client sent plaintext to a TLS listener; its security.protocol must be SSL or "
        "SASL_SSL");
  }
  if (!hello_limit_.allows(bytes)) {
    return tls_failure(
        text("the TLS ClientHello is larger than {} bytes", ClientHelloLimit::kMessageBytesMax));
  }
  return is_first ? begin() : Status();
}

Error TlsStream::explain_lost_connection(Error error) const {
  // A health check connects and sends nothing.
  if (is_established_ || (!role_.is_client && handshake_bytes_ == 0)) return error;
  return tls_failure(text("the peer closed the connection during the TLS handshake; {}",
                          handshake_bytes_ > 0 ? "it may not accept this broker's certificate"
                                               : "check that its listener uses SSL or SASL_SSL"));
}

/// For a call of OpenSSL that did not succeed: it needs more bytes, or it has failed.
void TlsStream::stopped(int result) {
  const int reason = SSL_get_error(ssl_.get(), result);
  if (reason == SSL_ERROR_ZERO_RETURN) {
    failure_ =
        explain_lost_connection(make_error(ErrorCode::kIo, "the peer closed the connection"));
  } else if (reason != SSL_ERROR_WANT_READ) {
    failure_ = tls_failure(rejection_.empty() ? explain_tls_error(ssl_.get()) : rejection_);
    ERR_clear_error();
  } else if (!unread_.empty()) {
    return;
  }
  may_decrypt_ = false;
  unread_ = {};
  if (input_.size() == kPieceBytes) input_.swap(spare_read_buffer());
  input_ = ByteBuffer();
}

Result<std::size_t> TlsStream::read(std::span<std::byte> room) {
  std::size_t filled = 0;
  if (receive()) {
    ERR_clear_error();
    while (may_decrypt_ && filled < room.size()) {
      std::size_t count = 0;
      if (SSL_read_ex(ssl_.get(), &room[filled], room.size() - filled, &count) != 1) stopped(0);
      filled += count;
    }
    transmit(false);
  }
  // The bytes before an error are returned first.
  if (filled == 0 && !failure_.ok()) return failure_.error();
  has_decrypted_ = has_decrypted_ || filled > 0;
  return filled;
}

bool TlsStream::is_exhausted() {
  while (failure_.ok() && is_readable()) {
    if (!receive()) continue;
    ERR_clear_error();
    char next = 0;
    const int result = SSL_peek(ssl_.get(), &next, 1);
    if (result <= 0) stopped(result);
    transmit(false);
    if (result > 0) return false;
  }
  return !failure_.ok();
}

/// Sends the records that OpenSSL has just written, and keeps the rest if the socket is full.
void TlsStream::transmit(bool has_more) {
  std::span<const std::byte> records = written_records();
  if (!records.empty() && unsent_.empty() && send_failure_.ok()) {
    const Result<std::size_t> sent = Stream::write(records, has_more);
    send_failure_ = sent.status();
    if (sent.ok()) records = records.subspan(*sent);
  }
  if (!records.empty() && !unsent_.empty() && unsent_.size() + records.size() > kUnsentBytesMax)
    failure_ = send_failure_ = tls_failure("the peer sends TLS messages but does not read");
  if (send_failure_.ok()) unsent_.insert(unsent_.end(), records.begin(), records.end());
  written_records().clear();
}

/// A peer that rejects the handshake sends an alert and closes. The alert is the better message.
Error TlsStream::explain_failed_send() {
  if (has_decrypted_) return send_failure_.error();
  notify(EPOLLIN);
  const bool has_cause = is_exhausted() && failure_.error().code == ErrorCode::kPolicyViolation;
  return (has_cause ? failure_ : send_failure_).error();
}

Result<std::size_t> TlsStream::write(std::span<const std::byte> bytes, bool has_more) {
  ONCELOG_TRY_ASSIGN(const bool is_flushed, flush());
  if (!is_flushed || bytes.empty()) return std::size_t{0};
  // OpenSSL must not be called after a fatal error. A peer that only closed its side may still
  // read.
  if (!failure_.ok() && failure_.error().code != ErrorCode::kIo) return failure_.error();
  ERR_clear_error();
  std::size_t count = 0;
  if (SSL_write_ex(ssl_.get(), bytes.data(), std::min(bytes.size(), kPieceBytes), &count) != 1)
    failure_ = send_failure_ = tls_failure(explain_tls_error(ssl_.get()));
  transmit(has_more);
  if (!send_failure_.ok()) return explain_failed_send();
  return count;
}

Result<bool> TlsStream::flush() {
  while (send_failure_.ok() && !unsent_.empty()) {
    const Result<std::size_t> sent = Stream::write(unsent_, false);
    send_failure_ = sent.status();
    if (!sent.ok()) break;
    if (*sent == 0) return false;
    unsent_.erase(unsent_.begin(), unsent_.begin() + static_cast<std::ptrdiff_t>(*sent));
    if (unsent_.empty()) unsent_ = ByteBuffer();
  }
  if (!send_failure_.ok()) return explain_failed_send();
  return true;
}

}  // namespace

std::unique_ptr<Stream> make_tls_stream(Descriptor socket, std::shared_ptr<SSL_CTX> context,
                                        TlsRole role) {
  return std::make_unique<TlsStream>(std::move(socket), std::move(context), std::move(role));
}

}  // namespace oncelog::tools::broker
