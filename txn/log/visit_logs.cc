// Sends a message to each log, and one reply when all have run.
#include "txn/log/visit_logs.h"

#include <atomic>
#include <utility>

namespace oncelog {

void visit_logs(Shard& origin, const std::vector<std::shared_ptr<LogCore>>& logs,
                std::function<void(LogCore&, std::size_t)> visit, Shard::Message then) {
  if (logs.empty()) return then();
  struct Visits {
    std::function<void(LogCore&, std::size_t)> visit;
    Shard::Message then;
    std::atomic<std::size_t> left;
  };
  const auto visits = std::make_shared<Visits>();
  visits->visit = std::move(visit);
  visits->then = std::move(then);
  visits->left = logs.size();
  for (std::size_t i = 0; i < logs.size(); ++i) {
    logs[i]->route().dispatch([&origin, visits, log = logs[i], i] {
      visits->visit(*log, i);
      if (--visits->left == 0) origin.dispatch(std::move(visits->then));
    });
  }
}

}  // namespace oncelog
