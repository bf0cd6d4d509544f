// The HTTP ports of `serve`. They have their own thread, so they also respond during recovery.
#pragma once

#include <list>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "tools/broker/status/http_server.h"

namespace oncelog::tools::broker {

/// LIFETIME  outlives the main loop, whose tasks send responses.
class StatusService {
 public:
  struct Port {
    Descriptor socket;
    bool has_page = false;  ///< otherwise it has only /metrics and the probes
  };

  StatusService() = default;
  StatusService(const StatusService&) = delete;
  StatusService& operator=(const StatusService&) = delete;
  ~StatusService();

  /// Does nothing without ports.
  Status start(std::vector<Port> ports);
  /// Runs `pages` on `main` from now on. While `main` is null, all routes but /livez return 503.
  void forward_to(Loop* main, HttpServer::Handler pages = nullptr);

 private:
  void handle(const std::string& path, const HttpServer::Reply& reply, bool has_page);

  std::unique_ptr<EventLoop> loop_;
  std::list<HttpServer> servers_;
  std::thread thread_;
  std::mutex mutex_;
  Loop* main_ = nullptr;       // guarded by mutex_
  HttpServer::Handler pages_;  // guarded by mutex_
};

}  // namespace oncelog::tools::broker
