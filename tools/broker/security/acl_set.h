// A set of ACLs, and the decisions that Kafka's StandardAuthorizer makes from it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/broker/security/acl_host.h"
#include "tools/common/metadata/acl.h"

namespace oncelog::tools::broker {

struct AclQuery {
  std::string_view principal;
  std::string_view host;  ///< the client's numeric address
  AclOperation operation = AclOperation::kUnknown;
  ResourceType resource_type = ResourceType::kUnknown;
};

enum class AclDecision : std::uint8_t {
  kNoAcls,  ///< no ACL of any principal covers the resource
  kDenied,  ///< by a deny ACL, or because no ACL allows it
  kAllowed,
};

/// A decision reads only the ACLs of the patterns that cover the name, and of those only the ones
/// for the principal and host.
class AclSet {
 public:
  AclSet() = default;
  AclSet(const AclSet&) = delete;
  AclSet& operator=(const AclSet&) = delete;
  ~AclSet() = default;

  /// An ACL that is added twice must be removed twice.
  void add(const Acl& acl);
  void remove(const Acl& acl);
  bool contains(const Acl& acl) const { return acls_.contains(acl); }
  std::size_t size() const { return acls_.size(); }
  /// In order, so the ACLs of a pattern are adjacent.
  std::vector<Acl> find(const AclFilter& filter) const;

  AclDecision decide(const AclQuery& query, std::string_view name) const;
  /// Whether an allow ACL grants the operation on a pattern that no deny ACL covers entirely.
  bool grants_any(const AclQuery& query) const;

 private:
  struct Client;
  struct Entry {
    const Acl* acl = nullptr;
    std::optional<AddressRange> range = {};
  };
  using ByHost = std::multimap<std::string_view, Entry>;  // all ranges have the key "/"
  using ByPrincipal = std::map<std::string, ByHost, std::less<>>;
  using ByName = std::map<std::string, ByPrincipal, std::less<>>;
  using PatternKind = std::pair<ResourceType, PatternType>;
  using Grantee = std::pair<ResourceType, std::string>;

  template <class Visit>
  void for_each_pattern(ResourceType type, std::string_view name, bool is_prefix,
                        const Visit& visit) const;
  template <class Visit>
  static void for_each_acl(const ByPrincipal& pattern, const Client& client, const Visit& visit);
  bool is_denied(const Client& client, std::string_view name, bool is_prefix) const;

  std::multiset<Acl> acls_;  // the indexes point into it
  std::map<PatternKind, ByName> patterns_;
  std::map<Grantee, std::set<const Acl*>> allowed_;
};

}  // namespace oncelog::tools::broker
