// A very small web server, for the status pages: GET, one answer for each connection.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <unordered_set>

#include "oncelog/result.h"

#include "tools/broker/net/descriptor.h"
#include "tools/broker/net/event_loop.h"

namespace oncelog::tools::broker {

struct HttpAnswer {
  int status = 200;
  std::string type = "text/plain; charset=utf-8";
  std::string body = {};
};

/// THREADS  the loop's. LIFETIME  the loop has ended before this goes.
class HttpServer {
 public:
  static constexpr std::size_t kConnectionsMax = 64;
  using Reply = std::function<void(HttpAnswer)>;
  /// Is given the path without its query; calls the reply once, on the loop.
  using Handler = std::function<void(const std::string& path, const Reply& reply)>;

  HttpServer(EventLoop& loop, Descriptor socket, Handler handler);
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;
  ~HttpServer();

  Status start();

 private:
  class Client;
  void accept_waiting();

  EventLoop& loop_;
  const Descriptor socket_;
  const Handler handler_;
  std::unordered_set<std::shared_ptr<Client>> clients_;
};

}  // namespace oncelog::tools::broker
