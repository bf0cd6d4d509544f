// An HTTP server on loopback that acts as the S3 bucket "logs", or as a test decides.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "storage/io/unique_fd.h"

namespace oncelog::test {

struct MockRequest {
  std::string header(const std::string& name) const;

  std::string method;
  std::string path;                            ///< decoded
  std::string query;                           ///< as sent
  std::map<std::string, std::string> headers;  ///< by lower-case name
  std::string body;
};

struct MockResponse {
  enum class Delivery { kComplete, kHalf, kClose, kHang };

  int status = 200;
  std::string body = {};
  std::string headers = {};  ///< each with its line break
  Delivery delivery = Delivery::kComplete;
};

MockResponse s3_error(int status, const std::string& code, const std::string& more_xml = {});

/// An upload of the key "no-continue" gets no interim response, as from some proxies.
///
/// THREADS  thread-safe. Hooks run one at a time, and must not call the server.
class MockS3 {
 public:
  /// A hook may change the request. If it returns nothing, the bucket handles the request.
  using Hook = std::function<std::optional<MockResponse>(MockRequest&)>;

  MockS3();
  MockS3(const MockS3&) = delete;
  MockS3& operator=(const MockS3&) = delete;
  ~MockS3();

  const std::string& endpoint() const { return endpoint_; }
  void on_request(Hook hook);
  void always(const MockResponse& response);
  std::vector<MockRequest> requests() const;
  std::size_t connection_count() const;
  std::map<std::string, std::string> objects() const;

 private:
  void accept_all();
  void serve(int socket);
  MockResponse respond(MockRequest request);
  MockResponse put(const std::string& key, const MockRequest& request);
  MockResponse get(const std::string& key, const MockRequest& request) const;
  MockResponse list(const std::string& query) const;

  UniqueFd listener_;
  std::string endpoint_;
  mutable std::mutex mutex_;  // guards the members below, except the acceptor
  Hook hook_;
  std::map<std::string, std::string> objects_;
  std::vector<MockRequest> requests_;
  std::vector<UniqueFd> sockets_;
  std::vector<std::thread> threads_;
  std::thread acceptor_;
};

}  // namespace oncelog::test
