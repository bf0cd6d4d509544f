// Parsing and comparing addresses.
#include "tools/broker/security/acl_host.h"

#include <algorithm>
#include <charconv>

#include <arpa/inet.h>

#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::size_t kIpv4Bytes = 4;
constexpr std::size_t kIpv6Bytes = 16;

std::optional<std::size_t> parse_decimal(std::string_view digits, std::size_t digits_max,
                                         std::size_t highest) {
  std::size_t value = 0;
  const char* const end = digits.data() + digits.size();
  const auto parsed = std::from_chars(digits.data(), end, value);
  if (parsed.ec != std::errc() || parsed.ptr != end || digits.size() > digits_max ||
      value > highest)
    return std::nullopt;
  return value;
}

/// Unlike inet_pton, Kafka accepts leading zeros.
HostAddress parse_ipv4(std::string_view host) {
  HostAddress address;
  for (std::size_t i = 0; i < kIpv4Bytes; ++i) {
    const std::size_t end = i + 1 < kIpv4Bytes ? host.find('.') : host.size();
    const std::optional<std::size_t> part = parse_decimal(host.substr(0, end), 3, UINT8_MAX);
    if (end == std::string_view::npos || !part) return {};
    address.bytes.at(i) = static_cast<std::uint8_t>(*part);
    host.remove_prefix(std::min(end + 1, host.size()));
  }
  address.size = kIpv4Bytes;
  return address;
}

/// Java accepts any number of leading zeros in a group, and inet_pton only four digits.
std::string without_leading_zeros(std::string_view host) {
  std::string out;
  for (std::size_t i = 0; i < host.size(); ++i) {
    const bool starts_group = out.empty() || out.back() == ':';
    const bool ends_group = i + 1 == host.size() || host[i + 1] == ':' || host[i + 1] == '.';
    if (host[i] != '0' || !starts_group || ends_group) out += host[i];
  }
  return out;
}

}  // namespace

HostAddress parse_host_address(std::string_view host) {
  if (!host.contains(':')) return parse_ipv4(host);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const std::string plain = without_leading_zeros(host.substr(0, host.find('%')));
  HostAddress address{{}, kIpv6Bytes};
  if (plain.contains('\0') || ::inet_pton(AF_INET6, plain.c_str(), address.bytes.data()) != 1)
    return {};
  constexpr std::array<std::uint8_t, 12> kMapped{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  if (!std::equal(kMapped.begin(), kMapped.end(), address.bytes.begin())) return address;
  HostAddress mapped{{}, kIpv4Bytes};
  std::copy(address.bytes.begin() + kMapped.size(), address.bytes.end(), mapped.bytes.begin());
  return mapped;
}

std::string format_host_address(const HostAddress& address) {
  const auto& bytes = address.bytes;
  if (address.size == kIpv4Bytes)
    return text("{}.{}.{}.{}", bytes[0], bytes[1], bytes[2], bytes[3]);
  std::string out;
  for (std::size_t i = 0; i < address.size; i += 2)
    out += text("{}{:x}", i == 0 ? "" : ":", bytes.at(i) * 256U + bytes.at(i + 1));
  return out;
}

bool AddressRange::contains(const HostAddress& address) const {
  if (address.size != network.size) return false;
  for (std::size_t bit = 0; bit < prefix_bits; bit += 8) {
    const unsigned differing = address.bytes.at(bit / 8) ^ network.bytes.at(bit / 8);
    const std::size_t ignored = 8 - std::min<std::size_t>(prefix_bits - bit, 8);
    if (differing >> ignored != 0) return false;
  }
  return true;
}

std::optional<AddressRange> parse_address_range(std::string_view host) {
  const std::size_t slash = host.find('/');
  if (slash == std::string_view::npos) return std::nullopt;
  const HostAddress network = parse_host_address(host.substr(0, slash));
  const bool is_ipv6 = host.contains(':');
  if (network.size != (is_ipv6 ? kIpv6Bytes : kIpv4Bytes)) return std::nullopt;
  // Kafka reads an IPv6 prefix length as any Java integer.
  std::string_view length = host.substr(slash + 1);
  if (is_ipv6 && (length.starts_with('+') || length == "-0")) length.remove_prefix(1);
  const std::optional<std::size_t> bits =
      parse_decimal(length, is_ipv6 ? length.size() : 2, network.size * 8);
  if (!bits) return std::nullopt;
  return AddressRange{network, *bits};
}

}  // namespace oncelog::tools::broker
