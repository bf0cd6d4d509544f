// The indexes of an AclSet, and the rules for matching.
#include "tools/broker/security/acl_set.h"

#include <algorithm>

namespace oncelog::tools::broker {
namespace {

constexpr std::string_view kAclWildcard = "*";
constexpr std::string_view kAnyUser = "User:*";
constexpr std::string_view kRangeKey = "/";

bool is_for(const Acl& acl, AclOperation operation) {
  return acl.operation == operation || acl.operation == AclOperation::kAll;
}

/// Only an allow ACL implies other operations.
bool implies(AclOperation granted, AclOperation wanted) {
  using enum AclOperation;
  if (wanted == kDescribeConfigs) return granted == kAlterConfigs;
  return wanted == kDescribe &&
         (granted == kRead || granted == kWrite || granted == kDelete || granted == kAlter);
}

bool is_wildcard(const Acl& acl) {
  return acl.pattern_type == PatternType::kLiteral && acl.resource_name == kAclWildcard;
}

bool matches_pattern(const AclFilter& filter, const Acl& acl) {
  const bool is_match = filter.pattern_type == PatternType::kMatch;
  if (!is_match && filter.pattern_type != PatternType::kAny &&
      filter.pattern_type != acl.pattern_type)
    return false;
  if (!filter.resource_name || *filter.resource_name == acl.resource_name) return true;
  return is_match && (is_wildcard(acl) || (acl.pattern_type == PatternType::kPrefixed &&
                                           filter.resource_name->starts_with(acl.resource_name)));
}

bool matches_acl(const AclFilter& filter, const Acl& acl) {
  return (filter.resource_type == ResourceType::kAny ||
          filter.resource_type == acl.resource_type) &&
         matches_pattern(filter, acl) &&
         (!filter.principal || *filter.principal == acl.principal) &&
         (!filter.host || *filter.host == acl.host) &&
         (filter.operation == AclOperation::kAny || filter.operation == acl.operation) &&
         (filter.permission == AclPermission::kAny || filter.permission == acl.permission);
}

std::string_view host_key(const Acl& acl) {
  return acl.host.contains('/') ? kRangeKey : std::string_view(acl.host);
}

}  // namespace

struct AclSet::Client {
  explicit Client(const AclQuery& asked)
      : query(asked),
        address(parse_host_address(asked.host)),
        host(asked.host.contains(':') ? format_host_address(address) : std::string(asked.host)) {}

  bool is_on(const std::string& acl_host) const {
    if (acl_host == kAclWildcard || acl_host == host) return true;
    const std::optional<AddressRange> range = parse_address_range(acl_host);
    return range && range->contains(address);
  }

  AclQuery query;
  HostAddress address;
  std::string host;
};

void AclSet::add(const Acl& acl) {
  const Acl& stored = *acls_.insert(acl);
  patterns_[{acl.resource_type, acl.pattern_type}][acl.resource_name][acl.principal].emplace(
      host_key(stored), Entry{&stored, parse_address_range(acl.host)});
  if (acl.permission == AclPermission::kAllow)
    allowed_[{acl.resource_type, acl.principal}].insert(&stored);
}

void AclSet::remove(const Acl& acl) {
  const auto stored = acls_.find(acl);
  if (stored == acls_.end()) return;
  ByName& names = patterns_.at({acl.resource_type, acl.pattern_type});
  ByPrincipal& principals = names.at(acl.resource_name);
  ByHost& hosts = principals.at(acl.principal);
  auto entry = hosts.lower_bound(host_key(acl));
  while (entry->second.acl != &*stored)
    ++entry;
  hosts.erase(entry);
  // A pattern without ACLs must not count for allow.everyone.if.no.acl.found.
  if (hosts.empty()) principals.erase(acl.principal);
  if (principals.empty()) names.erase(acl.resource_name);
  if (const auto grantee = allowed_.find({acl.resource_type, acl.principal});
      grantee != allowed_.end()) {
    grantee->second.erase(&*stored);
    if (grantee->second.empty()) allowed_.erase(grantee);
  }
  acls_.erase(stored);
}

std::vector<Acl> AclSet::find(const AclFilter& filter) const {
  auto next = acls_.begin();
  auto end = acls_.end();
  if (filter.resource_type != ResourceType::kAny && filter.resource_name &&
      filter.pattern_type != PatternType::kMatch) {
    next = acls_.lower_bound({filter.resource_type, *filter.resource_name});
    end = acls_.lower_bound({filter.resource_type, *filter.resource_name + '\0'});
  }
  std::vector<Acl> found;
  for (; next != end; ++next) {
    if (matches_acl(filter, *next)) found.push_back(*next);
  }
  return found;
}

/// Visits the patterns that cover a name or, with `is_prefix`, all names that start with it.
template <class Visit>
void AclSet::for_each_pattern(ResourceType type, std::string_view name, bool is_prefix,
                              const Visit& visit) const {
  if (const auto literal = patterns_.find({type, PatternType::kLiteral});
      literal != patterns_.end()) {
    const ByName& names = literal->second;
    if (const auto all = names.find(kAclWildcard); all != names.end()) visit(all->second);
    if (const auto one = names.find(name); one != names.end() && !is_prefix) visit(one->second);
  }
  const auto prefixed = patterns_.find({type, PatternType::kPrefixed});
  if (prefixed == patterns_.end()) return;
  // Any further prefix of the name is also a prefix of its predecessor in the map.
  const ByName& prefixes = prefixed->second;
  for (auto at = prefixes.upper_bound(name); at != prefixes.begin();) {
    --at;
    if (name.starts_with(at->first)) {
      visit(at->second);
    } else {
      const auto common = std::ranges::mismatch(name, at->first).in1 - name.begin();
      name = name.substr(0, static_cast<std::size_t>(common));
      at = prefixes.upper_bound(name);
    }
  }
}

template <class Visit>
void AclSet::for_each_acl(const ByPrincipal& pattern, const Client& client, const Visit& visit) {
  for (const std::string_view principal : {client.query.principal, kAnyUser}) {
    const auto hosts = pattern.find(principal);
    if (hosts == pattern.end()) continue;
    for (const std::string_view key : {kAclWildcard, std::string_view(client.host), kRangeKey}) {
      for (auto [at, end] = hosts->second.equal_range(key); at != end; ++at) {
        const Entry& entry = at->second;
        if (key != kRangeKey || (entry.range && entry.range->contains(client.address)))
          visit(*entry.acl);
      }
    }
  }
}

AclDecision AclSet::decide(const AclQuery& query, std::string_view name) const {
  const Client client(query);
  bool has_acls = false;
  bool is_allowed = false;
  bool has_denial = false;
  const auto weigh = [&](const Acl& acl) {
    if (acl.permission != AclPermission::kAllow) {
      has_denial = has_denial || is_for(acl, query.operation);
    } else if (is_for(acl, query.operation) || implies(acl.operation, query.operation)) {
      is_allowed = true;
    }
  };
  for_each_pattern(query.resource_type, name, false, [&](const ByPrincipal& pattern) {
    has_acls = true;
    for_each_acl(pattern, client, weigh);
  });
  if (!has_acls) return AclDecision::kNoAcls;
  return is_allowed && !has_denial ? AclDecision::kAllowed : AclDecision::kDenied;
}

bool AclSet::is_denied(const Client& client, std::string_view name, bool is_prefix) const {
  bool has_denial = false;
  const auto weigh = [&](const Acl& acl) {
    if (acl.permission != AclPermission::kAllow && is_for(acl, client.query.operation))
      has_denial = true;
  };
  for_each_pattern(client.query.resource_type, name, is_prefix,
                   [&](const ByPrincipal& pattern) { for_each_acl(pattern, client, weigh); });
  return has_denial;
}

bool AclSet::grants_any(const AclQuery& query) const {
  const Client client(query);
  // The wildcard is the empty prefix, which only a denied wildcard covers.
  if (is_denied(client, "", true)) return false;
  const auto is_usable = [&](const Acl* acl) {
    return is_for(*acl, query.operation) && client.is_on(acl->host) &&
           (is_wildcard(*acl) ||
            !is_denied(client, acl->resource_name, acl->pattern_type == PatternType::kPrefixed));
  };
  const auto has_usable = [&](std::string_view principal) {
    const auto grantee = allowed_.find({query.resource_type, std::string(principal)});
    return grantee != allowed_.end() && std::ranges::any_of(grantee->second, is_usable);
  };
  return has_usable(query.principal) || has_usable(kAnyUser);
}

}  // namespace oncelog::tools::broker
