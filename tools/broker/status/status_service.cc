// Passes requests to the main loop while there is a broker.
#include "tools/broker/status/status_service.h"

#include <utility>

#include "tools/common/process/thread.h"

namespace oncelog::tools::broker {

StatusService::~StatusService() {
  if (!thread_.joinable()) return;
  loop_->post([this] { loop_->stop(); });
  thread_.join();
}

Status StatusService::start(std::vector<Port> ports) {
  if (ports.empty()) return {};
  ONCELOG_TRY_ASSIGN(loop_, EventLoop::make(1));
  for (Port& port : ports) {
    servers_.emplace_back(
        *loop_, std::move(port.socket),
        [this, has_page = port.has_page](const std::string& path, const HttpServer::Reply& reply) {
          handle(path, reply, has_page);
        });
    ONCELOG_TRY(servers_.back().start());
  }
  ONCELOG_TRY_ASSIGN(thread_, start_thread("the status thread", [this] { loop_->run(); }));
  return {};
}

void StatusService::forward_to(Loop* main, HttpServer::Handler pages) {
  const std::lock_guard lock(mutex_);
  main_ = main;
  pages_ = std::move(pages);
}

void StatusService::handle(const std::string& path, const HttpServer::Reply& reply, bool has_page) {
  if (path == "/livez") return reply({200, "text/plain", "live\n"});
  if (!has_page && path != "/readyz" && path != "/metrics")
    return reply({404, "text/plain", "not found; try /metrics, /livez or /readyz\n"});
  const std::lock_guard lock(mutex_);
  if (main_ == nullptr) return reply({503, "text/plain", "opening or closing the logs\n"});
  main_->post([pages = pages_, path, respond = on_loop(*loop_, reply)] { pages(path, respond); });
}

}  // namespace oncelog::tools::broker
