// Runs one libcurl transfer at a time on each connection.
#include "storage/s3/http_client.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <exception>
#include <new>
#include <utility>

#include "storage/s3/libcurl.h"

namespace oncelog::s3 {
namespace {

constexpr long kBufferBytes = 256 << 10;
constexpr long kStallBytesPerSecond = 1024;
constexpr int kPollMs = 1000;
/// A listing of 1,000 keys of the greatest length is smaller.
constexpr std::size_t kBodyBytesMax = 8 << 20;

/// The options and callbacks of one request. The destructor clears them from the handle.
class Transfer {
 public:
  Transfer(CURL* easy, const HttpRequest& request, const std::string& peer)
      : easy_(easy), request_(request), peer_(peer) {}
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;
  ~Transfer() {
    curl().easy_reset(easy_);
    curl().slist_free_all(headers_);
  }

  CURLcode configure(const HttpOptions& options) {
    set(CURLOPT_URL, request_.url.c_str());
    set(CURLOPT_CUSTOMREQUEST, request_.method);
    set(CURLOPT_PATH_AS_IS, 1L);
    set(CURLOPT_PROXY, "");
    set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_QUICK_EXIT, 1L);  // a stop does not wait for a name lookup
    set(CURLOPT_CONNECTTIMEOUT, options.connect_timeout_s);
    set(CURLOPT_LOW_SPEED_LIMIT, kStallBytesPerSecond);
    set(CURLOPT_LOW_SPEED_TIME, options.stall_timeout_s);
    set(CURLOPT_ERRORBUFFER, reason_.data());
    set(CURLOPT_BUFFERSIZE, kBufferBytes);
    set(CURLOPT_WRITEFUNCTION, &on_write);
    set(CURLOPT_WRITEDATA, this);
    if (!options.ca_file.empty()) set(CURLOPT_CAINFO, options.ca_file.c_str());
    for (const std::string& header : request_.headers) {
      curl_slist* const longer = curl().slist_append(headers_, header.c_str());
      if (longer == nullptr) return CURLE_OUT_OF_MEMORY;
      headers_ = longer;
    }
    set(CURLOPT_HTTPHEADER, headers_);
    if (const HttpRequest::Signer& signer = request_.signer; !signer.region.empty()) {
      set(CURLOPT_AWS_SIGV4, ("aws:amz:" + signer.region + ":s3").c_str());
      set(CURLOPT_USERNAME, signer.key_id.c_str());
      set(CURLOPT_PASSWORD, signer.secret.c_str());
    }
    if (request_.body != nullptr) {
      set(CURLOPT_UPLOAD, 1L);
      set(CURLOPT_INFILESIZE_LARGE, curl_off_t{request_.body->size});
      set(CURLOPT_UPLOAD_BUFFERSIZE, kBufferBytes);
      set(CURLOPT_READFUNCTION, &on_read);
      set(CURLOPT_READDATA, this);
      set(CURLOPT_SEEKFUNCTION, &on_seek);
      set(CURLOPT_SEEKDATA, this);
    }
    return setup_;
  }

  Result<HttpResponse> finish(CURLcode code) {
    if (exception_) std::rethrow_exception(exception_);
    ONCELOG_TRY(status_);
    read_head();
    // A server that refuses an upload may close the connection after its response.
    if (code == CURLE_OK || response_.status >= 300) return std::move(response_);
    return failure(reason_[0] != '\0' ? reason_.data() : curl().easy_strerror(code));
  }

  Error failure(const std::string& reason) const {
    return make_error(ErrorCode::kRemoteUnavailable,
                      request_.method + (" to " + peer_) + " failed: " + reason);
  }

 private:
  template <class Value>
  void set(CURLoption option, Value value) {
    if (setup_ == CURLE_OK) setup_ = curl().easy_setopt(easy_, option, value);
  }

  /// Returns whether `step` succeeded. An exception must not unwind libcurl's frames.
  template <class Step>
  bool guard(const Step& step) noexcept {
    try {
      status_ = step();
    } catch (...) {
      exception_ = std::current_exception();
    }
    return status_.ok() && !exception_;
  }

  static std::size_t on_write(char* data, std::size_t /*one*/, std::size_t size, void* context) {
    auto& self = *static_cast<Transfer*>(context);
    return self.guard([&] { return self.receive({data, size}); }) ? size : CURL_WRITEFUNC_ERROR;
  }

  static std::size_t on_read(char* data, std::size_t /*one*/, std::size_t size, void* context) {
    auto& self = *static_cast<Transfer*>(context);
    if (self.sent_ == self.request_.body->size) return 0;
    if (self.unsent_.empty() && !self.guard([&] { return self.load_chunk(); }))
      return CURL_READFUNC_ABORT;
    size = std::min(size, self.unsent_.size());
    std::memcpy(data, self.unsent_.data(), size);
    self.unsent_ = self.unsent_.subspan(size);
    self.sent_ += static_cast<std::int64_t>(size);
    return size;
  }

  /// libcurl repeats a request if the server had closed a reused connection.
  static int on_seek(void* context, curl_off_t position, int origin) {
    if (position != 0 || origin != SEEK_SET) return CURL_SEEKFUNC_CANTSEEK;
    auto& self = *static_cast<Transfer*>(context);
    self.next_chunk_ = 0;
    self.unsent_ = {};
    self.sent_ = 0;
    return CURL_SEEKFUNC_OK;
  }

  Status load_chunk() {
    ONCELOG_TRY_ASSIGN(unsent_, request_.body->chunk(next_chunk_++));
    if (!unsent_.empty() && std::ssize(unsent_) <= request_.body->size - sent_) return {};
    return make_error(ErrorCode::kInvalidArgument,
                      "the chunks of an object do not add up to its size of " +
                          std::to_string(request_.body->size) + " bytes");
  }

  Status receive(std::span<const char> bytes) {
    if (response_.status == 0) read_head();
    if (response_.ok() && request_.sink) return request_.sink(response_, std::as_bytes(bytes));
    if (response_.body.size() + bytes.size() > kBodyBytesMax)
      return failure("the response exceeds " + std::to_string(kBodyBytesMax) + " bytes");
    response_.body.append(bytes.data(), bytes.size());
    return {};
  }

  void read_head() {
    const auto header = [this](const char* name) -> std::string {
      curl_header* found = nullptr;
      const CURLHcode code = curl().easy_header(easy_, name, 0, CURLH_HEADER, -1, &found);
      return code == CURLHE_OK ? found->value : "";
    };
    curl().easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &response_.status);
    response_.etag = header("ETag");
    response_.content_range = header("Content-Range");
    response_.bucket_region = header("x-amz-bucket-region");
  }

  CURL* const easy_;
  const HttpRequest& request_;
  const std::string& peer_;
  curl_slist* headers_ = nullptr;
  CURLcode setup_ = CURLE_OK;
  std::array<char, CURL_ERROR_SIZE> reason_{};
  std::size_t next_chunk_ = 0;
  std::span<const std::byte> unsent_;
  std::int64_t sent_ = 0;
  HttpResponse response_;
  Status status_;  // of the last callback
  std::exception_ptr exception_;
};

}  // namespace

/// The multi handle keeps the socket between requests, and lets another thread interrupt a wait.
class HttpClient::Connection {
 public:
  Result<HttpResponse> send(const HttpRequest& request, const std::string& peer,
                            const HttpOptions& options, const std::stop_token& stop) {
    if (!multi_ || !easy_) throw std::bad_alloc();
    Transfer transfer(easy_.get(), request, peer);
    CURLcode code = transfer.configure(options);
    if (code == CURLE_OK) code = run(stop);
    if (code == CURLE_AGAIN) return transfer.failure("it was stopped");
    return transfer.finish(code);
  }

 private:
  /// Returns CURLE_AGAIN if the transfer was stopped.
  CURLcode run(const std::stop_token& stop) {
    CURLM* const multi = multi_.get();
    const std::stop_callback wake(stop, [multi] { curl().multi_wakeup(multi); });
    CURLMcode code = curl().multi_add_handle(multi, easy_.get());
    for (int running = 1; code == CURLM_OK && !stop.stop_requested();) {
      code = curl().multi_perform(multi, &running);
      if (code != CURLM_OK || running == 0) break;
      code = curl().multi_poll(multi, nullptr, 0, kPollMs, nullptr);
    }
    int queued = 0;
    const CURLMsg* const done = curl().multi_info_read(multi, &queued);
    const CURLcode unfinished = code == CURLM_OK ? CURLE_AGAIN : CURLE_FAILED_INIT;
    const CURLcode result = done != nullptr ? done->data.result : unfinished;
    curl().multi_remove_handle(multi, easy_.get());
    return result;
  }

  std::unique_ptr<CURLM, decltype(Libcurl::multi_cleanup)> multi_{curl().multi_init(),
                                                                  curl().multi_cleanup};
  std::unique_ptr<CURL, decltype(Libcurl::easy_cleanup)> easy_{curl().easy_init(),
                                                               curl().easy_cleanup};
};

HttpClient::HttpClient(HttpOptions options) : options_(std::move(options)) {}

HttpClient::~HttpClient() = default;

std::unique_ptr<HttpClient::Connection> HttpClient::take_connection() {
  const MutexLock lock(mutex_);
  if (idle_.empty()) return std::make_unique<Connection>();
  std::unique_ptr<Connection> connection = std::move(idle_.back());
  idle_.pop_back();
  return connection;
}

Result<HttpResponse> HttpClient::send(const HttpRequest& request, const std::string& peer,
                                      const std::stop_token& stop) {
  std::unique_ptr<Connection> connection = take_connection();
  Result<HttpResponse> response = connection->send(request, peer, options_, stop);
  // After a failure the socket is closed anyway.
  if (response.ok()) {
    const MutexLock lock(mutex_);
    idle_.push_back(std::move(connection));
  }
  return response;
}

}  // namespace oncelog::s3
