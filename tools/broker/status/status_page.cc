// The frame of the page, and who answers for which path.
#include "tools/broker/status/status_page.h"

#include <algorithm>
#include <utility>

#include "tools/broker/broker.h"
#include "tools/broker/cluster/member.h"
#include "tools/broker/status/broker_status.h"
#include "tools/broker/status/page_source.h"
#include "tools/broker/status/request_text.h"
#include "tools/broker/status/security_metrics.h"
#include "tools/common/html/page.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::string_view kStatusBody = R"(
<p id="facts" class="facts" role="status">connecting</p>
<noscript><p>This page needs a script. The same numbers are at <a href="/metrics">/metrics</a>.</p>
</noscript>
<h2>Problems</h2><section id="troubles"></section>
<p><label>Filter topics, groups and transactions <input id="filter" type="search"></label></p>
<h2>Topics</h2><div id="topics"></div>
<h2>Disks</h2><div id="disks"></div>
<h2>Append latency in the last 10 seconds</h2><div id="steps"></div>
<h2>Consumer groups</h2><div id="groups"></div>
<h2>Transactions</h2><div id="transactions"></div>
<h2>Partitions</h2><div id="partitions"></div>
)";

std::string status_html() {
  return html::page("oncelog serve",
                    std::string(kStatusBody) + html::element("script", kStatusScript),
                    kStatusStyle);
}

HttpAnswer readiness_of(const Broker& broker) {
  if (const ClusterMember* const member = broker.cluster()) {
    if (member->state() != ClusterMember::State::kServing)
      return {503, "text/plain", std::string(name_of(member->state())) + '\n'};
    const ClusterBroker* const self = member->image().find_broker(broker.options().node_id);
    if (self == nullptr || self->is_fenced) return {503, "text/plain", "fenced\n"};
  }
  const auto is_offline = [&](const std::string& path) {
    return std::ranges::count(broker.offline_directories(), path) > 0;
  };
  if (std::ranges::all_of(broker.options().data_dirs, is_offline))
    return {503, "text/plain", "all data directories are offline\n"};
  return {200, "text/plain", "ready\n"};
}

void answer_metrics(Broker& broker, const TlsContexts& tls, const HttpServer::Reply& reply) {
  const auto format = [store = broker.store().shared_from_this(),
                       requests = request_metrics_text(broker.request_metrics()) +
                                  security_metrics_text(broker, tls),
                       send = on_loop(broker.loop(), reply)](const BrokerStatus& status) {
    Result<std::string> page = store->metrics_text();
    if (!page.ok()) return send({503, "text/plain", to_string(page.error()) + '\n'});
    page->append(metrics_text(status)).append(requests);
    send({200, "text/plain; version=0.0.4; charset=utf-8", with_valid_labels(*page)});
  };
  collect_status(broker, format, StatusDetail::kMetrics);
}

void answer_status_json(Broker& broker, StatusDetail detail, const HttpServer::Reply& reply) {
  const auto format = [send = on_loop(broker.loop(), reply)](const BrokerStatus& status) {
    send({200, "application/json", to_text(to_json(status))});
  };
  collect_status(broker, format, detail);
}

}  // namespace

HttpServer::Handler status_pages(Broker& broker, TlsContexts tls) {
  return [&broker, tls = std::move(tls)](const std::string& path, const HttpServer::Reply& reply) {
    if (path == "/") {
      reply({200, "text/html; charset=utf-8", status_html()});
    } else if (path == "/readyz") {
      reply(readiness_of(broker));
    } else if (path == "/status.json") {
      answer_status_json(broker, StatusDetail::kAll, reply);
    } else if (path == "/summary.json") {
      answer_status_json(broker, StatusDetail::kSummary, reply);
    } else if (path == "/metrics") {
      answer_metrics(broker, tls, reply);
    } else {
      reply({404, "text/plain", "not found; try /, /status.json, /metrics, /livez or /readyz\n"});
    }
  };
}

}  // namespace oncelog::tools::broker
