// One reload at a time, on the loop's pool.
#include "tools/broker/tls/tls_reloader.h"

#include <utility>
#include <vector>

#include "tools/broker/net/event_log.h"
#include "tools/broker/net/lifetime.h"

namespace oncelog::tools::broker {

TlsReloader::TlsReloader(Loop& loop, std::shared_ptr<TlsContext> context)
    : loop_(loop), context_(std::move(context)) {
  schedule();
}

void TlsReloader::schedule() {
  loop_.after(kIntervalMs, guard(lifetime_, [this] { reload(); }));
}

void TlsReloader::reload() {
  const auto notices = std::make_shared<std::vector<TlsContext::Notice>>();
  const auto report = [this, notices] {
    for (const TlsContext::Notice& notice : *notices)
      log_event(notice.level, notice.event, context_->listener(), notice.message);
    schedule();
  };
  loop_.block([context = context_, notices] { *notices = context->reload(); },
              guard(lifetime_, report));
}

}  // namespace oncelog::tools::broker
