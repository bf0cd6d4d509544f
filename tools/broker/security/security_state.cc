// Adds super users and the default decision to those of the ACLs.
#include "tools/broker/security/security_state.h"

#include <mutex>

namespace oncelog::tools::broker {

bool SecurityState::allows(const std::string& principal, std::string_view host,
                           AclOperation operation, ResourceType type, std::string_view name) const {
  if (!options_.enabled || options_.super_users.contains(principal)) return true;
  const std::shared_lock lock(mutex_);
  const AclDecision decision = acls_.decide({principal, host, operation, type}, name);
  return decision == AclDecision::kAllowed ||
         (decision == AclDecision::kNoAcls && options_.allow_without_acls);
}

bool SecurityState::allows_any(const std::string& principal, std::string_view host,
                               AclOperation operation, ResourceType type) const {
  // Kafka tries this name to cover super users and allow.everyone.if.no.acl.found.
  if (allows(principal, host, operation, type, "hardcode")) return true;
  const std::shared_lock lock(mutex_);
  return acls_.grants_any({principal, host, operation, type});
}

const ScramCredential* SecurityState::scram_credential(const std::string& user,
                                                       SaslMechanism mechanism) const {
  if (mechanism == SaslMechanism::kPlain) return nullptr;
  const auto found = credentials_.find({user, static_cast<ScramMechanism>(mechanism)});
  return found == credentials_.end() ? nullptr : &found->second;
}

std::optional<ScramCredential> SecurityState::copy_scram_credential(const std::string& user,
                                                                    SaslMechanism mechanism) const {
  const std::shared_lock lock(mutex_);
  const ScramCredential* const found = scram_credential(user, mechanism);
  return found == nullptr ? std::nullopt : std::optional(*found);
}

void SecurityState::apply(const SecurityChange& change) {
  const std::lock_guard lock(mutex_);
  if (!change.acls.empty()) ++version_;
  for (const AclChange& one : change.acls) {
    if (one.is_added) {
      acls_.add(one.acl);
    } else {
      acls_.remove(one.acl);
    }
  }
  apply_credentials(change, credentials_);
}

}  // namespace oncelog::tools::broker
