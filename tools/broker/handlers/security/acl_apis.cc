// DescribeAcls, CreateAcls and DeleteAcls, with Kafka's validation.
#include <algorithm>
#include <cstddef>
#include <memory>
#include <set>
#include <utility>

#include "tools/broker/handlers/security/handlers.h"
#include "tools/broker/handlers/security/services.h"
#include "tools/broker/requests/refusal.h"
#include "tools/broker/security/security_changes.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::size_t kDeletedAclsMax = 10'000;  // of one request, as in Kafka

Refusal no_authorizer() {
  return {KafkaError::kSecurityDisabled,
          text("No Authorizer is configured on the broker; set {}", kAuthorizerSetting)};
}

Refusal alter_denied() {
  return {KafkaError::kClusterAuthorizationFailed,
          "changing ACLs needs the Alter operation on the cluster"};
}

template <class Response>
Response all_refused(std::size_t count, const Refusal& refusal) {
  return {std::vector<typename Response::Result>(count, {refusal.error, refusal.message})};
}

/// Kafka treats the code UNKNOWN as a malformed request. `Fields` is an Acl or an AclFilter.
template <class Fields>
bool has_unknown_code(const Fields& fields) {
  return fields.resource_type == ResourceType::kUnknown ||
         fields.pattern_type == PatternType::kUnknown ||
         fields.operation == AclOperation::kUnknown || fields.permission == AclPermission::kUnknown;
}

bool has_unknown_acl_code(const DescribeAclsRequest& request) {
  return has_unknown_code(request.filter);
}
bool has_unknown_acl_code(const CreateAclsRequest& request) {
  return std::ranges::any_of(request.acls, &has_unknown_code<Acl>);
}
bool has_unknown_acl_code(const DeleteAclsRequest& request) {
  return std::ranges::any_of(request.filters, &has_unknown_code<AclFilter>);
}

/// Ends the connection of a malformed request. Kafka does so before it authorizes the request.
template <class Request>
bool closes_as_malformed(const RequestContext& context, const Request& request) {
  if (!has_unknown_acl_code(request)) return false;
  context.caller->disconnect("an ACL or an ACL filter has the code UNKNOWN");
  return true;
}

template <class Fields>
Refusal check_codes(const Fields& fields) {
  const auto invalid = [](const char* name, auto code) {
    return Refusal{KafkaError::kInvalidRequest,
                   text("Invalid {} {}", name, static_cast<int>(code))};
  };
  if (fields.resource_type > ResourceType::kUser)
    return invalid("resourceType", fields.resource_type);
  if (fields.pattern_type > PatternType::kPrefixed)
    return invalid("patternType", fields.pattern_type);
  if (fields.operation > AclOperation::kTwoPhaseCommit)
    return invalid("operation", fields.operation);
  if (fields.permission > AclPermission::kAllow)
    return invalid("permissionType", fields.permission);
  return {};
}

bool has_filter_code(const Acl& acl) {
  return acl.resource_type == ResourceType::kAny || acl.pattern_type == PatternType::kAny ||
         acl.pattern_type == PatternType::kMatch || acl.operation == AclOperation::kAny ||
         acl.permission == AclPermission::kAny;
}

Refusal check_new_acl(const Acl& acl) {
  const auto invalid = [](std::string why) {
    return Refusal{KafkaError::kInvalidRequest, std::move(why)};
  };
  if (acl.resource_type == ResourceType::kCluster && acl.resource_name != kClusterResource)
    return invalid(text("The only valid name for the CLUSTER resource is {}", kClusterResource));
  if (acl.resource_name.empty()) return invalid("Invalid empty resource name");
  if (!acl.principal.contains(':'))
    return invalid(text("Could not parse principal from `{}`; expected User:NAME", acl.principal));
  if (acl.host.empty()) return invalid("Host pattern cannot be null or empty");
  if (acl.host.contains('/') && !parse_address_range(acl.host))
    return invalid(text("Invalid CIDR notation '{}'", acl.host));
  return check_codes(acl);
}

/// The matches of every filter are those before any deletion.
std::optional<SecurityChange> plan_acl_deletion(const AclSet& acls,
                                                const std::vector<AclFilter>& filters,
                                                DeleteAclsResponse& response) {
  std::set<Acl> deleted;
  std::size_t listed = 0;
  bool has_valid = false;
  for (const AclFilter& filter : filters) {
    DeleteAclsResponse::Result& result = response.results.emplace_back();
    report(result, check_codes(filter));
    if (result.error != KafkaError::kNone) continue;
    has_valid = true;
    for (Acl& acl : acls.find(filter)) {
      deleted.insert(acl);
      result.matches.push_back({std::move(acl)});
    }
    listed += result.matches.size();
    if (deleted.size() <= kDeletedAclsMax && listed <= Wire::kElementsMax) continue;
    response = all_refused<DeleteAclsResponse>(
        filters.size(),
        {KafkaError::kInvalidRequest,
         text("Cannot remove more than {} acls in a single delete operation.", kDeletedAclsMax)});
    return std::nullopt;
  }
  if (!has_valid) return std::nullopt;
  SecurityChange change;
  for (const Acl& acl : deleted)
    change.acls.push_back({acl, false});
  return change;
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): handlers and rules share one signature.

void describe_acls(SecurityServices& broker, const RequestContext& context,
                   DescribeAclsRequest request, Reply<DescribeAclsResponse> reply) {
  if (closes_as_malformed(context, request)) return;
  DescribeAclsResponse response;
  if (!broker.security().has_authorizer()) {
    report(response, no_authorizer());
    return reply(std::move(response));
  }
  std::vector<DescribeAclsResponse::Resource>& resources = response.resources;
  for (Acl& acl : broker.security().acls().find(request.filter)) {
    if (resources.empty() || resources.back().type != acl.resource_type ||
        resources.back().name != acl.resource_name ||
        resources.back().pattern_type != acl.pattern_type)
      resources.push_back({acl.resource_type, acl.resource_name, acl.pattern_type});
    resources.back().acls.push_back(
        {std::move(acl.principal), std::move(acl.host), acl.operation, acl.permission});
  }
  reply(std::move(response));
}

void create_acls(SecurityServices& broker, const RequestContext& context, CreateAclsRequest request,
                 Reply<CreateAclsResponse> reply) {
  const std::size_t count = request.acls.size();
  if (closes_as_malformed(context, request)) return;
  if (!broker.security().has_authorizer())
    return reply(all_refused<CreateAclsResponse>(count, no_authorizer()));
  if (std::ranges::any_of(request.acls, &has_filter_code)) {
    return reply(all_refused<CreateAclsResponse>(
        count, {KafkaError::kUnknownServerError, "ANY and MATCH are valid only in filters"}));
  }
  CreateAclsResponse response;
  std::set<Acl> valid;
  for (Acl& acl : request.acls) {
    report(response.results.emplace_back(), check_new_acl(acl));
    if (response.results.back().error == KafkaError::kNone) valid.insert(std::move(acl));
  }
  if (valid.empty()) return reply(std::move(response));
  broker.security_changes().submit(
      [&acls = broker.security().acls(), valid = std::move(valid)] {
        SecurityChange change;
        for (const Acl& acl : valid) {
          if (!acls.contains(acl)) change.acls.push_back({acl});
        }
        return change;
      },
      [response = std::move(response), reply = std::move(reply)](const Status& stored) mutable {
        for (CreateAclsResponse::Result& result : response.results) {
          if (result.error == KafkaError::kNone)
            report(result, refusal_of(stored, KafkaError::kInvalidRequest));
        }
        reply(std::move(response));
      });
}

void delete_acls(SecurityServices& broker, const RequestContext& context, DeleteAclsRequest request,
                 Reply<DeleteAclsResponse> reply) {
  if (closes_as_malformed(context, request)) return;
  if (!broker.security().has_authorizer())
    return reply(all_refused<DeleteAclsResponse>(request.filters.size(), no_authorizer()));
  const auto response = std::make_shared<DeleteAclsResponse>();
  broker.security_changes().submit(
      [&acls = broker.security().acls(), filters = std::move(request.filters), response] {
        return plan_acl_deletion(acls, filters, *response);
      },
      [response, reply = std::move(reply)](const Status& stored) {
        for (DeleteAclsResponse::Result& result : response->results) {
          if (stored.ok() || result.error != KafkaError::kNone) continue;
          result.matches.clear();
          report(result, refusal_of(stored, KafkaError::kInvalidRequest));
        }
        reply(std::move(*response));
      });
}

void authorize_describe_acls(const Access& access, DescribeAclsRequest request,
                             Reply<DescribeAclsResponse> reply,
                             Next<DescribeAclsRequest, DescribeAclsResponse> next) {
  if (closes_as_malformed(next.context, request)) return;
  needs_cluster<AclOperation::kDescribe>(access, std::move(request), std::move(reply), next);
}

void authorize_create_acls(const Access& access, CreateAclsRequest request,
                           Reply<CreateAclsResponse> reply,
                           Next<CreateAclsRequest, CreateAclsResponse> next) {
  if (closes_as_malformed(next.context, request)) return;
  if (access.allows_cluster(AclOperation::kAlter))
    return next(std::move(request), std::move(reply));
  reply(all_refused<CreateAclsResponse>(request.acls.size(), alter_denied()));
}

void authorize_delete_acls(const Access& access, DeleteAclsRequest request,
                           Reply<DeleteAclsResponse> reply,
                           Next<DeleteAclsRequest, DeleteAclsResponse> next) {
  if (closes_as_malformed(next.context, request)) return;
  if (access.allows_cluster(AclOperation::kAlter))
    return next(std::move(request), std::move(reply));
  reply(all_refused<DeleteAclsResponse>(request.filters.size(), alter_denied()));
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
