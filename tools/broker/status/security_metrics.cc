// No label holds a user name or an address, which clients choose and could multiply.
#include "tools/broker/status/security_metrics.h"

#include "tools/broker/broker.h"
#include "tools/broker/status/broker_status.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

std::string security_metrics_text(Broker& broker, const TlsContexts& tls) {
  const AuthenticationLog::Counts& counts = broker.authentication_log().counts();
  std::string out =
      scalar_metric("authentications_total", "Successful TLS or SASL authentications.",
                    counts.successes.load()) +
      scalar_metric("authentication_failures_total",
                    "Failed or timed-out TLS handshakes and SASL exchanges.",
                    counts.failures.load()) +
      scalar_metric("reauthentications_total", "Successful SASL re-authentications.",
                    counts.reauthentications.load()) +
      scalar_metric("expired_sessions_total",
                    "Connections closed because of connections.max.reauth.ms.",
                    counts.expired_sessions.load()) +
      scalar_metric("authorization_denials_total", "Operations that the authorizer denied.",
                    broker.denials().count());
  out += metric_header("certificate_expiry_timestamp_seconds",
                       "When the certificate that a listener now uses expires.");
  for (const auto& [listener, context] : tls) {
    if (const auto expiry = context->expiry_s()) {
      out += text("oncelog_certificate_expiry_timestamp_seconds{{listener={}}} {}\n",
                  quoted_label(listener), *expiry);
    }
  }
  return out;
}

}  // namespace oncelog::tools::broker
