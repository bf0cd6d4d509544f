// Passes requests to the controller, without the changes that a broker must refuse.
#include <algorithm>
#include <map>
#include <type_traits>
#include <utility>

#include "tools/broker/authorization/access.h"
#include "tools/broker/cluster/member.h"
#include "tools/broker/handlers/admin/cluster_handlers.h"
#include "tools/broker/handlers/admin/services.h"
#include "tools/broker/protocol/messages/topics.h"
#include "tools/broker/requests/frame.h"
#include "tools/broker/settings/config_changes.h"
#include "tools/broker/settings/dynamic_settings.h"
#include "tools/broker/settings/group_settings.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int16_t kAlterConfigsKey = 33;
constexpr std::int16_t kCreatePartitionsKey = 37;
constexpr std::int16_t kIncrementalAlterConfigsKey = 44;

void send_to_controller(AdminServices& broker, const RequestContext& context,
                        std::span<const std::byte> request, std::function<void(Encoded)> reply) {
  broker.cluster()->forwarder().forward(
      request, {context.principal, context.client_host},
      [caller = context.caller, reply = std::move(reply)](Result<Encoded> response) {
        if (response.ok()) return reply(std::move(*response));
        caller->disconnect(text("cannot forward the request: {}", response.error().message));
      });
}

Refusal check_group_changes(const Access& access, const ChangeConfigsRequest::Resource& resource,
                            bool replaces) {
  if (!access.allows(AclOperation::kAlterConfigs, ResourceType::kGroup, resource.name))
    return {KafkaError::kGroupAuthorizationFailed, "Group authorization failed."};
  const Node& broker = access.broker();
  return refusal_of(
      change_group_config(broker.options(),
                          replaces ? TopicConfig() : broker.image().group_config(resource.name),
                          resource)
          .status(),
      KafkaError::kInvalidConfig);
}

/// One result per resource, without an error if it is to be forwarded.
AlterConfigsResponse check_before_forwarding(const Access& access,
                                             const ChangeConfigsRequest& request, bool replaces) {
  AlterConfigsResponse response = check_request_form(request);
  for (std::size_t i = 0; i < request.resources.size(); ++i) {
    AlterConfigsResponse::Result& result = response.results[i];
    if (result.error != KafkaError::kNone) continue;
    const auto type = static_cast<ConfigResource>(result.type);
    if (type == ConfigResource::kGroup)
      report(result, check_group_changes(access, request.resources[i], replaces));
    if (type != ConfigResource::kBroker) continue;
    if (!access.allows_cluster(AclOperation::kAlterConfigs)) {
      report(result, {KafkaError::kClusterAuthorizationFailed, "Cluster authorization failed."});
      continue;
    }
    std::map<std::string, TopicConfig> stored = access.broker().image().broker_configs;
    if (replaces) stored.erase(result.name);
    report(result, check_broker_changes(access.broker().options(), std::move(stored),
                                        request.resources[i]));
  }
  return response;
}

/// Fills in the results of the forwarded resources from the controller's response.
void merge_controller_results(AlterConfigsResponse& response, Wire in) {
  std::int32_t correlation = 0;
  AlterConfigsResponse forwarded;
  in.int32(correlation);
  in.tags();
  describe(in, forwarded);
  std::map<std::pair<std::int8_t, std::string>, Refusal> outcomes;
  for (const AlterConfigsResponse::Result& result : forwarded.results)
    outcomes[{result.type, result.name}] = {result.error, result.message};
  const Refusal unknown{KafkaError::kUnknownServerError, "the controller returned no result"};
  for (AlterConfigsResponse::Result& result : response.results) {
    if (result.error != KafkaError::kNone) continue;
    const auto found = outcomes.find({result.type, result.name});
    report(result, in.ok() && found != outcomes.end() ? found->second : unknown);
  }
}

template <class Response>
Encoded encode_results(const ForwardedApi& api, const RequestHeader& header, Response response) {
  Wire out = begin_response(api.format, header.correlation);
  out.tags();
  describe(out, response);
  return end_frame(std::move(out).take());
}

template <class Request>
void forward_config_changes(AdminServices& broker, const Access& access,
                            const RequestContext& context, const ForwardedApi& api,
                            std::span<std::byte> frame, std::function<void(Encoded)> reply) {
  RequestHeader header;
  Request request;
  const auto describe_request = [&](Wire& wire) {
    describe(wire, header);
    wire.become(api.format);
    wire.tags();
    describe(wire, request);
  };
  Wire in(frame, {});
  describe_request(in);
  if (!in.ok())
    return context.caller->disconnect(
        text("{} version {}: {}", api.name, header.version, in.fault()));
  AlterConfigsResponse response;
  if constexpr (std::is_same_v<Request, AlterConfigsRequest>) {
    response = check_before_forwarding(access, as_incremental(request), true);
  } else {
    response = check_before_forwarding(access, request, false);
  }
  auto given = std::exchange(request.resources, {});
  for (std::size_t i = 0; i < given.size(); ++i) {
    if (response.results[i].error == KafkaError::kNone)
      request.resources.push_back(std::move(given[i]));
  }
  if (request.resources.size() == given.size())
    return send_to_controller(broker, context, frame, std::move(reply));
  if (request.resources.empty()) return reply(encode_results(api, header, std::move(response)));
  Wire out({});
  describe_request(out);
  auto respond = [api, header, response = std::move(response),
                  reply = std::move(reply)](Encoded forwarded) mutable {
    merge_controller_results(response,
                             Wire(std::span(forwarded.bytes).subspan(kLengthBytes), api.format));
    reply(encode_results(api, header, std::move(response)));
  };
  send_to_controller(broker, context, std::move(out).take().bytes, std::move(respond));
}

/// With more partitions, a restarted broker would look for each group and transaction in the wrong
/// one.
std::optional<Encoded> refuse_internal_partitions(const ForwardedApi& api,
                                                  std::span<std::byte> frame) {
  RequestHeader header;
  CreatePartitionsRequest request;
  Wire in(frame, {});
  describe(in, header);
  in.become(api.format);
  in.tags();
  describe(in, request);
  const auto internal = std::ranges::find_if(
      request.topics, [](const auto& topic) { return is_internal(topic.name); });
  if (!in.ok() || internal == request.topics.end()) return std::nullopt;
  CreatePartitionsResponse response;
  for (const CreatePartitionsRequest::Topic& topic : request.topics) {
    response.topics.push_back({topic.name, KafkaError::kPolicyViolation,
                               text("nothing was changed: more partitions of {} would hide its "
                                    "records from their coordinators",
                                    internal->name)});
  }
  return encode_results(api, header, std::move(response));
}

}  // namespace

void forward_request(AdminServices& broker, const Access& access, const RequestContext& context,
                     const ForwardedApi& api, std::span<std::byte> request,
                     std::function<void(Encoded)> reply) {
  if (api.key == kCreatePartitionsKey) {
    if (std::optional<Encoded> refusal = refuse_internal_partitions(api, request))
      return reply(*std::move(refusal));
  }
  if (api.key == kAlterConfigsKey) {
    forward_config_changes<AlterConfigsRequest>(broker, access, context, api, request,
                                                std::move(reply));
  } else if (api.key == kIncrementalAlterConfigsKey) {
    forward_config_changes<ChangeConfigsRequest>(broker, access, context, api, request,
                                                 std::move(reply));
  } else {
    send_to_controller(broker, context, request, std::move(reply));
  }
}

}  // namespace oncelog::tools::broker
