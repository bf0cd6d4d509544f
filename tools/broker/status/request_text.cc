// Formats the counters of RequestMetrics.
#include "tools/broker/status/request_text.h"

#include "tools/broker/protocol/error_names.h"
#include "tools/broker/server/apis.h"
#include "tools/broker/status/broker_status.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

std::string api_label(std::int16_t key) {
  const Api* const api = find_api(key);
  return "api=" + quoted_label((api != nullptr ? api : find_member_api(key))->name);
}

std::string histogram_header(std::string_view name, std::string_view help) {
  return text("# HELP oncelog_{0} {1}\n# TYPE oncelog_{0} histogram\n", name, help);
}

std::string histogram_samples(std::string_view name, const std::string& label,
                              const DurationCounts& durations) {
  const auto seconds = [](std::int64_t us) { return text("{}", static_cast<double>(us) / 1e6); };
  std::string out;
  std::int64_t count = 0;
  for (std::size_t i = 0; i < durations.counts.size(); ++i) {
    count += durations.counts.at(i);
    out += text(
        "oncelog_{}_bucket{{{}le=\"{}\"}} {}\n", name, label.empty() ? "" : label + ',',
        i < DurationCounts::kBoundsUs.size() ? seconds(DurationCounts::kBoundsUs.at(i)) : "+Inf",
        count);
  }
  return out + text("oncelog_{0}_sum{1} {2}\noncelog_{0}_count{1} {3}\n", name,
                    label.empty() ? "" : '{' + label + '}', seconds(durations.sum_us), count);
}

}  // namespace

std::string request_metrics_text(RequestMetrics& metrics) {
  std::string latency = histogram_header(
      "request_seconds", "Time from the start of a request until its response is ready.");
  std::string received = metric_header("request_bytes_total", "Bytes of requests.");
  std::string sent = metric_header("response_bytes_total", "Bytes of responses.");
  for (std::int16_t key = 0; key < RequestMetrics::kApiKeys; ++key) {
    const RequestMetrics::OfApi& api = metrics.of(key);
    if (api.request_bytes == 0) continue;
    const std::string label = api_label(key);
    latency += histogram_samples("request_seconds", label, api.latency);
    received += text("oncelog_request_bytes_total{{{}}} {}\n", label, api.request_bytes.load());
    sent += text("oncelog_response_bytes_total{{{}}} {}\n", label, api.response_bytes.load());
  }
  std::string errors =
      metric_header("request_errors_total", "Responses with an error, by the first one.");
  for (const auto& [kind, count] : metrics.errors())
    errors += text("oncelog_request_errors_total{{{},error={}}} {}\n", api_label(kind.first),
                   quoted_label(error_name(kind.second)), count);
  return latency + received + sent + errors +
         scalar_metric("connections", "Open connections from clients and brokers.",
                       metrics.connections) +
         scalar_metric("refused_connections_total", "Connections that a limit refused.",
                       metrics.refused_connections) +
         histogram_header("loop_lag_seconds",
                          "Delay of a task that the main loop sends to each loop every second.") +
         histogram_samples("loop_lag_seconds", "", metrics.loop_lag);
}

}  // namespace oncelog::tools::broker
