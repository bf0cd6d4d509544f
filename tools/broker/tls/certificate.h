// The facts about a certificate that messages give.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "tools/broker/tls/openssl.h"

namespace oncelog::tools::broker {

/// A name that a peer may have chosen: in quotes, escaped, and shortened if it is long.
std::string quote_name(std::string_view name);
std::string quoted_subject(const X509* certificate);
std::string quoted_issuer(const X509* certificate);
/// The subject alternative names, as "DNS:a.example, IP:10.0.0.1". Empty if there are none.
std::string alternative_names_of(const X509* certificate);
/// Whether a client that connects to this name or address accepts the certificate's names.
bool covers_host(X509* certificate, std::string host);
/// "is not valid for the host name or address ...", with the certificate's names.
std::string wrong_name_problem(const X509* certificate, const std::string& host);

/// In seconds since the Unix epoch.
std::int64_t expiry_of(const X509* certificate);
/// As "2030-01-31T12:00:00.000Z".
std::string format_certificate_time(const ASN1_TIME* time);
/// "expired on ..." or "is not valid before ...". Unset if the certificate is valid now.
std::optional<std::string> validity_problem_of(const X509* certificate);

}  // namespace oncelog::tools::broker
