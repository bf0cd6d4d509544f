// Runs one libcurl transfer at a time on each connection.
#include "storage/s3/http_client.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <exception>
#include <new>
#include <utility>

#include "storage/s3/flat_json.h"
#include "storage/s3/libcurl.h"
#include "storage/s3/request_signature.h"
#include "storage/s3/s3_text.h"

namespace oncelog::s3 {
namespace {

constexpr long kBufferBytes = 256 << 10;
constexpr long kStallBytesPerSecond = 1024;
constexpr int kPollMs = 1000;
/// A listing of 1,000 keys of the greatest length is smaller.
constexpr std::size_t kBodyBytesMax = 8 << 20;
/// CURLMOPT_QUICK_EXIT, which the headers lack before 8.20.
constexpr auto kMultiQuickExit = static_cast<CURLMoption>(21);

/// What the attempts of one request share.
struct Attempts {
  int count = 0;
  int timeouts = 0;
  bool is_transient = false;        // the failure of the last one
  std::size_t delivered_bytes = 0;  // to the sink
  std::string delivered_etag;
};

bool is_network_failure(CURLcode code) {
  return code == CURLE_COULDNT_RESOLVE_HOST || code == CURLE_COULDNT_CONNECT ||
         code == CURLE_SSL_CONNECT_ERROR || code == CURLE_OPERATION_TIMEDOUT ||
         code == CURLE_SEND_ERROR || code == CURLE_RECV_ERROR || code == CURLE_GOT_NOTHING ||
         code == CURLE_PARTIAL_FILE;
}

/// S3 and STS describe an error in XML, and the agents of containers in JSON.
std::string error_field(const std::string& body, const std::string& name) {
  Result<JsonMembers> json = parse_flat_json(body);
  if (!json.ok()) return xml_text(body, name);
  return (*json)[json->contains(name) ? name : lower_case(name)];
}

/// libcurl resolves `.` and `..` in a path, so the request would reach another object.
Status check_path(const std::string& url) {
  const std::string path = url.substr(0, url.find('?'));
  for (const char* part : {"/./", "/../"}) {
    if ((path + '/').contains(part))
      return make_error(ErrorCode::kInvalidArgument, "a part of the key is '.' or '..'").at(path);
  }
  return {};
}

/// Leaves only the option that keeps libcurl from waiting for a name lookup. Some versions read it
/// when a transfer is stopped, and others when the handle is freed.
void reset_options(CURL* easy) {
  curl().easy_reset(easy);
  curl().easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);
}

/// The options and callbacks of one attempt. The destructor clears them from the handle.
class Transfer {
 public:
  Transfer(CURL* easy, const HttpRequest& request, const std::string& peer, Attempts& attempts)
      : easy_(easy), request_(request), peer_(peer), attempts_(attempts) {
    response_.is_repeated = ++attempts_.count > 1;
    attempts_.is_transient = false;
  }
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;
  ~Transfer() {
    reset_options(easy_);
    curl().slist_free_all(headers_);
  }

  CURLcode configure(const HttpOptions& options, const std::vector<std::string>& headers) {
    set(CURLOPT_URL, request_.url.c_str());
    set(CURLOPT_CUSTOMREQUEST, request_.method);
    set(CURLOPT_PROXY, "");
    set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_CONNECTTIMEOUT, options.connect_timeout_s);
    set(CURLOPT_LOW_SPEED_LIMIT, kStallBytesPerSecond);
    set(CURLOPT_LOW_SPEED_TIME, options.stall_timeout_s);
    set(CURLOPT_ERRORBUFFER, reason_.data());
    set(CURLOPT_BUFFERSIZE, kBufferBytes);
    set(CURLOPT_WRITEFUNCTION, &on_write);
    set(CURLOPT_WRITEDATA, this);
    if (!options.ca_file.empty()) set(CURLOPT_CAINFO, options.ca_file.c_str());
    for (const std::string& header : headers) {
      curl_slist* const longer = curl().slist_append(headers_, header.c_str());
      if (longer == nullptr) return CURLE_OUT_OF_MEMORY;
      headers_ = longer;
    }
    set(CURLOPT_HTTPHEADER, headers_);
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
    if (code == CURLE_OPERATION_TIMEDOUT) ++attempts_.timeouts;
    // A server that refuses an upload may close the connection after its response.
    if (code != CURLE_OK && response_.status < 300) {
      const bool can_resume = attempts_.delivered_bytes == 0 || !attempts_.delivered_etag.empty();
      attempts_.is_transient = can_resume && is_network_failure(code);
      return failure(reason_[0] != '\0' ? reason_.data() : curl().easy_strerror(code));
    }
    if (response_.ok() || response_.status == 416) ONCELOG_TRY(check_same_object());
    if (!response_.ok()) response_.refusal = describe_refusal();
    attempts_.is_transient = is_transient(response_.status, response_.body);
    return std::move(response_);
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
    self.response_.is_repeated = true;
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
    if (response_.ok() && request_.sink) return deliver(std::as_bytes(bytes));
    if (response_.body.size() + bytes.size() > kBodyBytesMax)
      return failure("the response exceeds " + std::to_string(kBodyBytesMax) + " bytes");
    response_.body.append(bytes.data(), bytes.size());
    return {};
  }

  /// Skips the bytes that earlier attempts have delivered.
  Status deliver(std::span<const std::byte> bytes) {
    ONCELOG_TRY(check_same_object());
    received_ += bytes.size();
    if (received_ <= attempts_.delivered_bytes) return {};
    bytes = bytes.last(received_ - attempts_.delivered_bytes);
    attempts_.delivered_bytes = received_;
    attempts_.delivered_etag = response_.etag;
    return request_.sink(response_, bytes);
  }

  Status check_same_object() const {
    if (attempts_.delivered_bytes == 0 || response_.etag == attempts_.delivered_etag) return {};
    return failure("the download was interrupted, and the object has changed since");
  }

  std::string describe_refusal() const {
    const auto field = [this](const char* name) { return error_field(response_.body, name); };
    std::string text = "HTTP " + std::to_string(response_.status);
    const auto add = [&](const char* before, const std::string& value, const char* after) {
      if (!value.empty()) text += before + redacted(value, request_.secrets) + after;
    };
    add(" ", identifier_or_empty(field("Code")), "");
    add(" \"", field("Message"), "\"");
    // Amazon's support asks for both ids.
    const std::string request_id = header("x-amz-request-id");
    const std::string host_id = header("x-amz-id-2");
    add(" RequestId=", request_id.empty() ? field("RequestId") : request_id, "");
    add(" HostId=", host_id.empty() ? field("HostId") : host_id, "");
    return text;
  }

  std::string header(const char* name) const {
    curl_header* found = nullptr;
    const CURLHcode code = curl().easy_header(easy_, name, 0, CURLH_HEADER, -1, &found);
    return code == CURLHE_OK ? found->value : "";
  }

  void read_head() {
    curl().easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &response_.status);
    response_.etag = header("ETag");
    response_.content_range = header("Content-Range");
    response_.bucket_region = header("x-amz-bucket-region");
  }

  CURL* const easy_;
  const HttpRequest& request_;
  const std::string& peer_;
  Attempts& attempts_;
  curl_slist* headers_ = nullptr;
  CURLcode setup_ = CURLE_OK;
  std::array<char, CURL_ERROR_SIZE> reason_{};
  std::size_t next_chunk_ = 0;
  std::span<const std::byte> unsent_;
  std::int64_t sent_ = 0;
  std::size_t received_ = 0;
  HttpResponse response_;
  Status status_;  // of the last callback
  std::exception_ptr exception_;
};

}  // namespace

/// The multi handle keeps the socket between requests, and lets another thread interrupt a wait.
class HttpClient::Connection {
 public:
  Connection() {
    if (!multi_ || !easy_) throw std::bad_alloc();
    reset_options(easy_.get());
    // From 8.20 on, name lookups belong to the multi handle. Earlier versions refuse the option.
    curl().multi_setopt(multi_.get(), kMultiQuickExit, 1L);
  }

  Result<HttpResponse> send(const HttpRequest& request, const std::string& peer,
                            const HttpOptions& options, Attempts& attempts,
                            const std::stop_token& stop) {
    Transfer transfer(easy_.get(), request, peer, attempts);
    // A signature expires, so each attempt has its own.
    ONCELOG_TRY_ASSIGN(const std::vector<std::string> headers,
                       request.signer.region.empty() ? request.headers
                                                     : sign_request(request, std::time(nullptr)));
    CURLcode code = transfer.configure(options, headers);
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

HttpClient::HttpClient(HttpOptions options)
    : options_(std::move(options)), retries_(options_.retries) {}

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
  if (!request.signer.region.empty()) ONCELOG_TRY(check_path(request.url));
  for (Attempts attempts;;) {
    if (request.precondition) ONCELOG_TRY(request.precondition());
    std::unique_ptr<Connection> connection = take_connection();
    Result<HttpResponse> response = connection->send(request, peer, options_, attempts, stop);
    // After a failure the connection is dropped, because a new one may reach a healthier server.
    if (response.ok() && !attempts.is_transient) {
      retries_.note_success();
      const MutexLock lock(mutex_);
      idle_.push_back(std::move(connection));
    }
    if (!attempts.is_transient || !retries_.admit(attempts.count, attempts.timeouts))
      return response;
    sleep_unless_stopped(retries_.pause_after(attempts.count), stop);
  }
}

}  // namespace oncelog::s3
