// A change of ACLs and SCRAM credentials that takes effect as a whole.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "tools/common/metadata/acl.h"
#include "tools/common/metadata/scram_credential.h"

namespace oncelog::tools {

struct AclChange {
  Acl acl;
  bool is_added = true;  ///< otherwise removed
};

struct SecurityChange {
  std::vector<AclChange> acls = {};  ///< in order
  /// Nothing deletes the credential.
  std::map<ScramUser, std::optional<ScramCredential>> credentials = {};

  bool empty() const { return acls.empty() && credentials.empty(); }
};

inline void apply_credentials(const SecurityChange& change, ScramCredentials& credentials) {
  for (const auto& [user, credential] : change.credentials) {
    if (credential) {
      credentials[user] = *credential;
    } else {
      credentials.erase(user);
    }
  }
}

/// The change from one state to another. The ACLs are maps from an id to an Acl.
template <class AclsById>
SecurityChange security_difference(const AclsById& acls_before, const AclsById& acls_after,
                                   const ScramCredentials& before, const ScramCredentials& after) {
  const auto has = [](const auto& map, const auto& entry) {
    const auto found = map.find(entry.first);
    return found != map.end() && found->second == entry.second;
  };
  SecurityChange change;
  for (const auto& entry : acls_before) {
    if (!has(acls_after, entry)) change.acls.push_back({entry.second, false});
  }
  for (const auto& entry : acls_after) {
    if (!has(acls_before, entry)) change.acls.push_back({entry.second, true});
  }
  for (const auto& entry : before) {
    if (!after.contains(entry.first)) change.credentials[entry.first] = std::nullopt;
  }
  for (const auto& entry : after) {
    if (!has(before, entry)) change.credentials[entry.first] = entry.second;
  }
  return change;
}

}  // namespace oncelog::tools
