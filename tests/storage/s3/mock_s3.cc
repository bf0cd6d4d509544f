// One thread for each connection, and the objects in a map.
#include "tests/storage/s3/mock_s3.h"

#include <sys/socket.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstdio>
#include <span>
#include <sstream>
#include <system_error>
#include <utility>

#include <arpa/inet.h>
#include <netinet/in.h>

#include "storage/s3/s3_client.h"
#include "storage/s3/s3_text.h"

namespace oncelog::test {
namespace {

std::string percent_decoded(const std::string& text) {
  std::string decoded;
  for (std::size_t i = 0; i < text.size(); i += text[i] == '%' ? 3U : 1U) {
    decoded +=
        text[i] == '%' ? static_cast<char>(std::stoi(text.substr(i + 1, 2), nullptr, 16)) : text[i];
  }
  return decoded;
}

std::string parameter_of(const std::string& query, const std::string& name) {
  const std::size_t at = query.find(name + '=');
  if (at == std::string::npos) return {};
  const std::string rest = query.substr(at + name.size() + 1);
  return percent_decoded(rest.substr(0, rest.find('&')));
}

std::string etag_of(const std::string& object) {
  return '"' + std::to_string(std::hash<std::string>()(object)) + '"';
}

bool receive_more(int socket, std::string& input) {
  std::string part(1 << 16, '\0');
  const ssize_t count = ::recv(socket, part.data(), part.size(), 0);
  if (count > 0) input.append(part, 0, static_cast<std::size_t>(count));
  return count > 0;
}

void send_text(int socket, const std::string& text) {
  ::send(socket, text.data(), text.size(), MSG_NOSIGNAL);
}

std::optional<MockRequest> receive_request(int socket) {
  std::string input;
  while (!input.contains("\r\n\r\n")) {
    if (!receive_more(socket, input)) return std::nullopt;
  }
  MockRequest request;
  std::istringstream head(input);
  std::string target;
  std::string line;
  std::getline(head >> request.method >> target, line);
  const std::size_t mark = target.find('?');
  request.path = percent_decoded(target.substr(0, mark));
  if (mark != std::string::npos) request.query = target.substr(mark + 1);
  while (std::getline(head, line) && line != "\r") {
    std::string name = line.substr(0, line.find(':'));
    for (char& c : name)
      c = static_cast<char>(std::tolower(c));
    request.headers[name] = line.substr(name.size() + 2, line.size() - name.size() - 3);
  }
  if (request.headers.contains("expect") && !request.path.ends_with("/no-continue"))
    send_text(socket, "HTTP/1.1 100 Continue\r\n\r\n");
  request.body = input.substr(input.find("\r\n\r\n") + 4);
  while (request.body.size() < std::stoul('0' + request.header("content-length"))) {
    if (!receive_more(socket, request.body)) return std::nullopt;
  }
  return request;
}

bool has_wrong_checksum(const MockRequest& request, const std::string& name, s3::Checksum kind) {
  if (!request.headers.contains(name)) return false;
  const ObjectSource body = ObjectSource::of(std::as_bytes(std::span(request.body)));
  return !s3::checksum_header(kind, body, {})->ends_with(' ' + request.header(name));
}

}  // namespace

std::string MockRequest::header(const std::string& name) const {
  return headers.contains(name) ? headers.at(name) : "";
}

MockResponse s3_error(int status, const std::string& code, const std::string& more_xml) {
  return {status, "<Error><Code>" + code + "</Code>" + more_xml + "</Error>"};
}

MockS3::MockS3() : listener_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof(address);
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  if (::bind(listener_.get(), generic, size) != 0 || ::listen(listener_.get(), 64) != 0 ||
      ::getsockname(listener_.get(), generic, &size) != 0)
    throw std::system_error(errno, std::generic_category(), "cannot listen on loopback");
  endpoint_ = "http://127.0.0.1:" + std::to_string(ntohs(address.sin_port));
  acceptor_ = std::thread([this] { accept_all(); });
}

MockS3::~MockS3() {
  ::shutdown(listener_.get(), SHUT_RDWR);
  acceptor_.join();
  for (const UniqueFd& socket : sockets_)
    ::shutdown(socket.get(), SHUT_RDWR);
  for (std::thread& thread : threads_)
    thread.join();
}

void MockS3::on_request(Hook hook) {
  const std::lock_guard lock(mutex_);
  hook_ = std::move(hook);
}

void MockS3::always(const MockResponse& response) {
  on_request([response](MockRequest&) { return response; });
}

std::vector<MockRequest> MockS3::requests() const {
  const std::lock_guard lock(mutex_);
  return requests_;
}

std::size_t MockS3::connection_count() const {
  const std::lock_guard lock(mutex_);
  return sockets_.size();
}

std::map<std::string, std::string> MockS3::objects() const {
  const std::lock_guard lock(mutex_);
  return objects_;
}

void MockS3::accept_all() {
  for (int socket = -1;
       (socket = ::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC)) >= 0;) {
    const std::lock_guard lock(mutex_);
    sockets_.emplace_back(socket);
    threads_.emplace_back([this, socket] { serve(socket); });
  }
}

void MockS3::serve(int socket) {
  using enum MockResponse::Delivery;
  while (std::optional<MockRequest> request = receive_request(socket)) {
    const MockResponse response = respond(*std::move(request));
    if (response.delivery == kHang) continue;
    if (response.delivery == kClose) break;
    const std::size_t size = response.body.size();
    send_text(socket, "HTTP/1.1 " + std::to_string(response.status) + " Status\r\n" +
                          response.headers + "Content-Length: " + std::to_string(size) +
                          "\r\n\r\n" +
                          response.body.substr(0, response.delivery == kHalf ? size / 2 : size));
    if (response.delivery == kHalf) break;
  }
  ::shutdown(socket, SHUT_RDWR);
}

MockResponse MockS3::respond(MockRequest request) {
  const std::string root = "/logs/";
  const std::lock_guard lock(mutex_);
  requests_.push_back(request);
  if (const auto response = hook_ ? hook_(request) : std::nullopt) return *response;
  if (!request.path.starts_with(root)) return s3_error(404, "NoSuchBucket");
  const std::string key = request.path.substr(root.size());
  if (request.method == "PUT") return put(key, request);
  if (request.method == "GET") return key.empty() ? list(request.query) : get(key, request);
  if (request.method == "POST") {
    if (request.query != "delete=" || !request.headers.contains("content-md5") ||
        has_wrong_checksum(request, "content-md5", s3::Checksum::kMd5))
      return s3_error(400, "InvalidRequest");
    for (const std::string_view listed : s3::xml_elements(request.body, "Key"))
      objects_.erase(std::string(listed));
    return {200, "<DeleteResult/>"};
  }
  objects_.erase(key);
  return {204};
}

MockResponse MockS3::put(const std::string& key, const MockRequest& request) {
  if (has_wrong_checksum(request, "x-amz-checksum-crc32c", s3::Checksum::kCrc32c) ||
      has_wrong_checksum(request, "content-md5", s3::Checksum::kMd5))
    return s3_error(400, "BadDigest");
  if (request.headers.contains("if-match")) {
    if (!objects_.contains(key)) return s3_error(404, "NoSuchKey");
    if (request.header("if-match") != etag_of(objects_[key]))
      return s3_error(412, "PreconditionFailed");
  }
  if (request.header("if-none-match") == "*" && objects_.contains(key))
    return s3_error(412, "PreconditionFailed");
  objects_[key] = request.body;
  return {200, "", "ETag: " + etag_of(request.body) + "\r\n"};
}

MockResponse MockS3::get(const std::string& key, const MockRequest& request) const {
  if (!objects_.contains(key)) return s3_error(404, "NoSuchKey");
  const std::string& object = objects_.at(key);
  std::size_t first = 0;
  std::size_t last = 0;
  if (std::sscanf(request.header("range").c_str(), "bytes=%zu-%zu", &first, &last) != 2)
    return {200, object, "ETag: " + etag_of(object) + "\r\n"};
  if (first >= object.size()) return s3_error(416, "InvalidRange");
  last = std::min(last, object.size() - 1);
  return {206, object.substr(first, last + 1 - first),
          "Content-Range: bytes " + std::to_string(first) + '-' + std::to_string(last) + "/*\r\n"};
}

MockResponse MockS3::list(const std::string& query) const {
  constexpr int kPageEntries = 2;
  std::string xml;
  int count = 0;
  for (const auto& [key, object] : objects_) {
    if (!key.starts_with(parameter_of(query, "prefix"))) continue;
    if (key <= parameter_of(query, "start-after") || ++count > kPageEntries) continue;
    xml += "<Contents><Key>" + key + "</Key><Size>" + std::to_string(object.size()) +
           "</Size></Contents>";
  }
  return {200, "<ListBucketResult>" + xml + "<IsTruncated>" +
                   (count > kPageEntries ? "true" : "false") + "</IsTruncated></ListBucketResult>"};
}

}  // namespace oncelog::test
