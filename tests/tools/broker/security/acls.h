// Short ways to write ACLs and credentials.
#pragma once

#include <string>
#include <utility>

#include "tools/common/metadata/acl.h"
#include "tools/common/metadata/scram_credential.h"

namespace oncelog::tools {

/// For a topic. A name that ends with '+' is a prefix.
inline Acl allow_on(std::string name, AclOperation operation = AclOperation::kRead,
                    std::string principal = "User:alice", std::string host = "*") {
  const bool is_prefix = name.ends_with('+');
  if (is_prefix) name.pop_back();
  return {ResourceType::kTopic,
          std::move(name),
          is_prefix ? PatternType::kPrefixed : PatternType::kLiteral,
          std::move(principal),
          std::move(host),
          operation,
          AclPermission::kAllow};
}

inline Acl denying(Acl acl) {
  acl.permission = AclPermission::kDeny;
  return acl;
}

inline ScramCredential credential_from(const std::string& seed) {
  return {"salt" + seed, std::string("\0stored", 7) + seed, "\xffserver" + seed, 4096};
}

}  // namespace oncelog::tools
