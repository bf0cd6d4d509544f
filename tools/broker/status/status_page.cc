// The frame of the page, and who answers for which path.
#include "tools/broker/status/status_page.h"

#include <utility>

#include "tools/broker/broker.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/status/broker_status.h"
#include "tools/broker/status/page_source.h"
#include "tools/broker/status/security_metrics.h"
#include "tools/common/html/page.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::string_view kStatusBody = R"(
<p id="facts" class="facts" role="status">connecting</p>
<noscript><p>This page needs a script. The same numbers are at <a href="/metrics">/metrics</a>.</p>
</noscript>
<section id="troubles"></section>
<h2>Topics</h2><div id="topics"></div>
<h2>Consumer groups</h2><div id="groups"></div>
<h2>Transactions</h2><div id="transactions"></div>
<h2>Steps of an append, in the last seconds</h2><div id="steps"></div>
)";

std::string status_html() {
  return html::page("oncelog serve",
                    std::string(kStatusBody) + html::element("script", kStatusScript),
                    kStatusStyle);
}

/// The store's own page takes a look at every log, so it is made apart from the loop.
void answer_metrics(Broker& broker, const TlsContexts& tls, const BrokerStatus& status,
                    const HttpServer::Reply& reply) {
  const auto make_page = [store = broker.store().shared_from_this(),
                          own = metrics_text(status) +
                                security_metrics_text(broker, tls)]() -> Result<std::string> {
    ONCELOG_TRY_ASSIGN(const std::string logs, store->metrics_text());
    return with_valid_labels(logs + own);
  };
  ask_on(broker.loop(), kReportPool, make_page, [reply](const Result<std::string>& page) {
    if (!page.ok()) return reply({503, "text/plain", to_string(page.error()) + '\n'});
    reply({200, "text/plain; version=0.0.4; charset=utf-8", *page});
  });
}

}  // namespace

HttpServer::Handler status_pages(Broker& broker, TlsContexts tls) {
  return [&broker, tls = std::move(tls)](const std::string& path, const HttpServer::Reply& reply) {
    if (path == "/") {
      reply({200, "text/html; charset=utf-8", status_html()});
    } else if (path == "/status.json") {
      collect_status(broker, [reply](const BrokerStatus& status) {
        reply({200, "application/json", to_text(to_json(status))});
      });
    } else if (path == "/metrics") {
      collect_status(broker, [&broker, tls, reply](const BrokerStatus& status) {
        answer_metrics(broker, tls, status, reply);
      });
    } else {
      reply({404, "text/plain", "not found; try /, /status.json or /metrics\n"});
    }
  };
}

}  // namespace oncelog::tools::broker
