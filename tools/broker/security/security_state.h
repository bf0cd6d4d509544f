// The ACLs and SCRAM credentials that are in effect, on a single node or a member of a cluster.
#pragma once

#include <atomic>
#include <optional>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <utility>

#include "tools/broker/options/security_options.h"
#include "tools/broker/security/acl_set.h"
#include "tools/common/metadata/acl.h"
#include "tools/common/metadata/scram_credential.h"
#include "tools/common/metadata/security_change.h"

namespace oncelog::tools::broker {

/// For messages.
inline constexpr const char* kAuthorizerSetting =
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";

/// `principal` is such as "User:alice", and `host` is the client's numeric address.
///
/// THREADS  the loop's; functions that return no reference or pointer, except `apply`, from any.
class SecurityState {
 public:
  explicit SecurityState(AuthorizerOptions options) : options_(std::move(options)) {}

  bool has_authorizer() const { return options_.enabled; }
  /// True without an authorizer, and for a super user.
  bool allows(const std::string& principal, std::string_view host, AclOperation operation,
              ResourceType type, std::string_view name) const;
  /// Kafka's authorizeByResourceType: whether the operation is allowed on some resource of a type.
  bool allows_any(const std::string& principal, std::string_view host, AclOperation operation,
                  ResourceType type) const;
  /// Null if there is none. Valid until the loop's next task.
  const ScramCredential* scram_credential(const std::string& user, SaslMechanism mechanism) const;

  std::optional<ScramCredential> copy_scram_credential(const std::string& user,
                                                       SaslMechanism mechanism) const;
  /// Changes with the ACLs.
  std::uint64_t version() const { return version_; }
  const AclSet& acls() const { return acls_; }
  const ScramCredentials& scram_credentials() const { return credentials_; }
  /// Changes only the memory. The change must be durable already.
  void apply(const SecurityChange& change);

 private:
  const AuthorizerOptions options_;
  mutable std::shared_mutex mutex_;  // the main loop reads without it
  std::atomic<std::uint64_t> version_ = 0;
  AclSet acls_;
  ScramCredentials credentials_;
};

}  // namespace oncelog::tools::broker
