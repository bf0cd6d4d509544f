// The host of an ACL: "*", an address, or a range of addresses in CIDR notation.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace oncelog::tools::broker {

struct HostAddress {
  std::array<std::uint8_t, 16> bytes = {};
  std::size_t size = 0;  ///< 4 or 16; 0 if the host is not a numeric address
};

/// An IPv4-mapped IPv6 address becomes the IPv4 address, and a zone is dropped.
HostAddress parse_host_address(std::string_view host);
/// As Java prints it, such as "0:0:0:0:0:0:0:1". Kafka compares an ACL's host with this text.
std::string format_host_address(const HostAddress& address);

struct AddressRange {
  HostAddress network;
  std::size_t prefix_bits = 0;

  bool contains(const HostAddress& address) const;
};

/// Nothing unless `host` is valid CIDR notation, such as "10.0.0.0/8" or "fd00::/16".
std::optional<AddressRange> parse_address_range(std::string_view host);

}  // namespace oncelog::tools::broker
