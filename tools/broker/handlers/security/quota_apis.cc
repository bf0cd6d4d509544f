// DescribeClientQuotas, which kafka-configs sends when it describes users, and the refusal of
// AlterClientQuotas. A member lists the cluster's quotas, which its Java brokers enforce.
#include <algorithm>
#include <set>
#include <utility>

#include "tools/broker/handlers/security/handlers.h"
#include "tools/broker/handlers/security/services.h"
#include "tools/broker/requests/refusal.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

Refusal check_quota_filter(const DescribeQuotasRequest& filter) {
  const auto invalid = [](std::string why) {
    return Refusal{KafkaError::kInvalidRequest, std::move(why)};
  };
  std::set<std::string> types;
  for (const DescribeQuotasRequest::Component& component : filter.components) {
    const std::string& type = component.type;
    if (type.empty()) return invalid("Invalid empty entity type.");
    if (!types.insert(type).second)
      return invalid(text("Entity type {} cannot appear more than once in the filter.", type));
    if (type != "user" && type != "client-id" && type != "ip")
      return {KafkaError::kUnsupportedVersion, text("Unsupported entity type {}", type)};
    if (component.match_type < 0 || component.match_type > DescribeQuotasRequest::kSpecified)
      return invalid(text("Unknown match type {}", int{component.match_type}));
    if (component.name.has_value() != (component.match_type == DescribeQuotasRequest::kExact))
      return invalid("An exact match needs a name, and no other match type accepts one.");
  }
  if (types.contains("ip") && types.size() > 1)
    return invalid("The entity type ip cannot be combined with user or client-id.");
  return {};
}

bool matches_quota(const DescribeQuotasRequest& filter, const QuotaEntity& entity) {
  if (filter.is_strict && entity.size() != filter.components.size()) return false;
  return std::ranges::all_of(filter.components, [&entity](const auto& component) {
    const auto part = entity.find(component.type);
    return part != entity.end() && (component.match_type == DescribeQuotasRequest::kSpecified ||
                                    part->second == component.name);
  });
}

std::vector<DescribeQuotasResponse::Entry> find_quotas(const ClusterMetadata& image,
                                                       const DescribeQuotasRequest& filter) {
  std::vector<DescribeQuotasResponse::Entry> entries;
  for (const auto& [entity, values] : image.quotas) {
    if (!matches_quota(filter, entity)) continue;
    DescribeQuotasResponse::Entry& entry = entries.emplace_back();
    for (const auto& [type, name] : entity)
      entry.entity.push_back({type, name});
    for (const auto& [key, value] : values)
      entry.values.push_back({key, value});
  }
  return entries;
}

AlterQuotasResponse refuse_quotas(AlterQuotasRequest request, const Refusal& refusal) {
  AlterQuotasResponse response;
  for (AlterQuotasRequest::Entry& entry : request.entries)
    response.results.push_back({refusal.error, refusal.message, std::move(entry.entity)});
  return response;
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): handlers and rules share one signature.

void describe_quotas(SecurityServices& broker, const RequestContext&, DescribeQuotasRequest request,
                     Reply<DescribeQuotasResponse> reply) {
  DescribeQuotasResponse response;
  report(response, check_quota_filter(request));
  if (response.error != KafkaError::kNone) return reply(std::move(response));
  response.entries.emplace();
  response.entries = find_quotas(broker.image(), request);
  reply(std::move(response));
}

void alter_quotas(SecurityServices&, const RequestContext&, AlterQuotasRequest request,
                  Reply<AlterQuotasResponse> reply) {
  reply(refuse_quotas(std::move(request),
                      {KafkaError::kInvalidRequest, "oncelog does not support client quotas"}));
}

void authorize_alter_quotas(const Access& access, AlterQuotasRequest request,
                            Reply<AlterQuotasResponse> reply,
                            Next<AlterQuotasRequest, AlterQuotasResponse> next) {
  if (access.allows_cluster(AclOperation::kAlterConfigs))
    return next(std::move(request), std::move(reply));
  reply(refuse_quotas(std::move(request), {KafkaError::kClusterAuthorizationFailed}));
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
