// Names and dates of certificates.
#include "tools/broker/tls/certificate.h"

#include <array>
#include <ctime>

#include <arpa/inet.h>
#include <openssl/x509v3.h>

#include "tools/broker/tls/distinguished_name.h"
#include "tools/common/text.h"
#include "tools/common/times.h"

namespace oncelog::tools::broker {
namespace {

std::int64_t epoch_seconds_of(const ASN1_TIME* time) {
  std::tm parts{};
  ASN1_TIME_to_tm(time, &parts);
  return ::timegm(&parts);
}

/// Empty for the kinds of names that do not identify a host.
std::string format_alternative_name(const GENERAL_NAME* name) {
  int type = 0;
  const void* const value = GENERAL_NAME_get0_value(name, &type);
  if (type != GEN_DNS && type != GEN_IPADD) return {};
  const unsigned char* const bytes = ASN1_STRING_get0_data(static_cast<const ASN1_STRING*>(value));
  const int length = ASN1_STRING_length(static_cast<const ASN1_STRING*>(value));
  if (type == GEN_DNS) return "DNS:" + std::string(bytes, bytes + length);
  if (length != sizeof(in_addr) && length != sizeof(in6_addr)) return {};
  std::array<char, INET6_ADDRSTRLEN> address{};
  ::inet_ntop(length == sizeof(in_addr) ? AF_INET : AF_INET6, bytes, address.data(),
              INET6_ADDRSTRLEN);
  return text("IP:{}", address.data());
}

}  // namespace

std::string quote_name(std::string_view name) {
  constexpr std::size_t kShownBytesMax = 200;
  return text("'{}{}'", escape_controls(name.substr(0, kShownBytesMax)),
              name.size() > kShownBytesMax ? "..." : "");
}

std::string quoted_subject(const X509* certificate) {
  return quote_name(java_name_of(X509_get_subject_name(certificate)));
}

std::string quoted_issuer(const X509* certificate) {
  return quote_name(java_name_of(X509_get_issuer_name(certificate)));
}

std::string alternative_names_of(const X509* certificate) {
  const OpensslPtr<GENERAL_NAMES, GENERAL_NAMES_free> names(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::string joined;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const std::string name = format_alternative_name(sk_GENERAL_NAME_value(names.get(), i));
    if (!name.empty()) joined += (joined.empty() ? "" : ", ") + name;
  }
  return joined;
}

bool covers_host(X509* certificate, std::string host) {
  constexpr int kNotAnAddress = -2;
  host = host.substr(0, host.find('%'));  // without an IPv6 zone
  const int as_address = X509_check_ip_asc(certificate, host.c_str(), 0);
  if (as_address != kNotAnAddress) return as_address == 1;
  if (host.ends_with('.')) host.pop_back();
  return X509_check_host(certificate, host.c_str(), host.size(), 0, nullptr) == 1;
}

std::string wrong_name_problem(const X509* certificate, const std::string& host) {
  const std::string names = alternative_names_of(certificate);
  return text("is not valid for the host name or address {}: {}", quote_name(host),
              names.empty() ? "it has no subject alternative name"
                            : "its subject alternative names are " + quote_name(names));
}

std::int64_t expiry_of(const X509* certificate) {
  return epoch_seconds_of(X509_get0_notAfter(certificate));
}

std::string format_certificate_time(const ASN1_TIME* time) {
  return utc_text(epoch_seconds_of(time) * 1000);
}

std::optional<std::string> validity_problem_of(const X509* certificate) {
  const ASN1_TIME* const start = X509_get0_notBefore(certificate);
  const ASN1_TIME* const end = X509_get0_notAfter(certificate);
  if (X509_cmp_current_time(start) > 0)
    return "is not valid before " + format_certificate_time(start);
  if (X509_cmp_current_time(end) < 0) return "expired on " + format_certificate_time(end);
  return std::nullopt;
}

}  // namespace oncelog::tools::broker
