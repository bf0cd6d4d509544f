// DescribeUserScramCredentials and AlterUserScramCredentials, with Kafka's validation.
#include <cstddef>
#include <map>
#include <memory>
#include <utility>

#include "tools/broker/handlers/security/handlers.h"
#include "tools/broker/handlers/security/services.h"
#include "tools/broker/requests/refusal.h"
#include "tools/broker/sasl/scram.h"
#include "tools/broker/security/security_changes.h"

namespace oncelog::tools::broker {
namespace {

/// The outcome for one user, whose credentials a request may change only once.
struct UserOutcome {
  Refusal refusal;
  ScramMechanism mechanism = ScramMechanism::kUnknown;
  const AlterScramRequest::Upsertion* upsertion = nullptr;  ///< null for a deletion
};

Refusal check_scram_user(const std::string& user, ScramMechanism mechanism) {
  if (user.empty()) return {KafkaError::kUnacceptableCredential, "Username must not be empty"};
  if (mechanism != ScramMechanism::kSha256 && mechanism != ScramMechanism::kSha512)
    return {KafkaError::kUnsupportedSaslMechanism, "Unknown SCRAM mechanism"};
  return {};
}

UserOutcome check_scram_deletion(const AlterScramRequest::Deletion& deletion,
                                 const ScramCredentials& stored) {
  const auto mechanism = static_cast<ScramMechanism>(deletion.mechanism);
  Refusal refusal = check_scram_user(deletion.user, mechanism);
  if (refusal.error == KafkaError::kNone && !stored.contains({deletion.user, mechanism})) {
    refusal = {KafkaError::kResourceNotFound,
               "Attempt to delete a user credential that does not exist"};
  }
  return {std::move(refusal), mechanism};
}

UserOutcome check_upsertion(const AlterScramRequest::Upsertion& upsertion) {
  const auto mechanism = static_cast<ScramMechanism>(upsertion.mechanism);
  UserOutcome outcome{check_scram_user(upsertion.user, mechanism), mechanism, &upsertion};
  if (outcome.refusal.error != KafkaError::kNone) return outcome;
  if (upsertion.iterations < kScramIterationsMin) {
    outcome.refusal = {KafkaError::kUnacceptableCredential, "Too few iterations"};
  } else if (upsertion.iterations > kScramIterationsMax) {
    outcome.refusal = {KafkaError::kUnacceptableCredential, "Too many iterations"};
  } else if (upsertion.salted_password.empty()) {
    outcome.refusal = {KafkaError::kUnknownServerError, "The salted password is empty"};
  }
  return outcome;
}

std::map<std::string, UserOutcome> check_scram_changes(const AlterScramRequest& request,
                                                       const ScramCredentials& stored) {
  std::map<std::string, UserOutcome> outcomes;
  const auto add = [&outcomes](const std::string& user, const UserOutcome& outcome) {
    const auto [entry, is_first] = outcomes.emplace(user, outcome);
    if (is_first || entry->second.refusal.error != KafkaError::kNone) return;
    entry->second.refusal = {KafkaError::kDuplicateResource,
                             "A user credential cannot be altered twice in the same request"};
  };
  for (const AlterScramRequest::Deletion& deletion : request.deletions)
    add(deletion.user, check_scram_deletion(deletion, stored));
  for (const AlterScramRequest::Upsertion& upsertion : request.upsertions)
    add(upsertion.user, check_upsertion(upsertion));
  return outcomes;
}

ScramCredential credential_of(const AlterScramRequest::Upsertion& upsertion) {
  ScramKeys keys =
      derive_scram_keys(static_cast<SaslMechanism>(upsertion.mechanism), upsertion.salted_password);
  return {upsertion.salt, std::move(keys.stored_key), std::move(keys.server_key),
          upsertion.iterations};
}

std::optional<SecurityChange> plan_scram_changes(const AlterScramRequest& request,
                                                 const ScramCredentials& stored,
                                                 AlterScramResponse& response) {
  SecurityChange change;
  for (const auto& [user, outcome] : check_scram_changes(request, stored)) {
    response.results.push_back({user, outcome.refusal.error, outcome.refusal.message});
    if (outcome.refusal.error != KafkaError::kNone) continue;
    std::optional<ScramCredential>& credential = change.credentials[{user, outcome.mechanism}];
    if (outcome.upsertion != nullptr) credential = credential_of(*outcome.upsertion);
  }
  if (change.empty()) return std::nullopt;
  return change;
}

DescribeScramResponse::Result describe_user(const ScramCredentials& stored, const std::string& user,
                                            bool is_repeated) {
  if (is_repeated) {
    return {
        user, KafkaError::kDuplicateResource,
        "Cannot describe SCRAM credentials for the same user twice in a single request: " + user};
  }
  DescribeScramResponse::Result result{user};
  for (auto at = stored.lower_bound({user, ScramMechanism::kUnknown});
       at != stored.end() && at->first.first == user; ++at)
    result.credentials.push_back(
        {static_cast<std::int8_t>(at->first.second), at->second.iterations});
  if (!result.credentials.empty()) return result;
  return {user, KafkaError::kResourceNotFound,
          "Attempt to describe a user credential that does not exist: " + user};
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): handlers and rules share one signature.

void describe_scram(SecurityServices& broker, const RequestContext&, DescribeScramRequest request,
                    Reply<DescribeScramResponse> reply) {
  const ScramCredentials& stored = broker.security().scram_credentials();
  std::map<std::string, std::size_t> mentions;
  if (request.users && !request.users->empty()) {
    for (const DescribeScramRequest::User& user : *request.users)
      ++mentions[user.name];
  } else {
    for (const auto& [user, credential] : stored)
      mentions[user.first] = 1;
  }
  DescribeScramResponse response;
  for (const auto& [user, count] : mentions)
    response.results.push_back(describe_user(stored, user, count > 1));
  reply(std::move(response));
}

void alter_scram(SecurityServices& broker, const RequestContext&, AlterScramRequest request,
                 Reply<AlterScramResponse> reply) {
  const auto response = std::make_shared<AlterScramResponse>();
  broker.security_changes().submit(
      [&stored = broker.security().scram_credentials(), request = std::move(request), response] {
        return plan_scram_changes(request, stored, *response);
      },
      [response, reply = std::move(reply)](const Status& stored) {
        for (AlterScramResponse::Result& result : response->results) {
          if (result.error == KafkaError::kNone)
            report(result, refusal_of(stored, KafkaError::kInvalidRequest));
        }
        reply(std::move(*response));
      });
}

void authorize_describe_scram(const Access& access, DescribeScramRequest request,
                              Reply<DescribeScramResponse> reply,
                              Next<DescribeScramRequest, DescribeScramResponse> next) {
  if (access.allows_cluster(AclOperation::kDescribe))
    return next(std::move(request), std::move(reply));
  DescribeScramResponse response{KafkaError::kClusterAuthorizationFailed};
  // Kafka returns one result without a name for each user.
  if (request.users) response.results.assign(request.users->size(), {"", response.error});
  reply(std::move(response));
}

void authorize_alter_scram(const Access& access, AlterScramRequest request,
                           Reply<AlterScramResponse> reply,
                           Next<AlterScramRequest, AlterScramResponse> next) {
  if (access.allows_cluster(AclOperation::kAlter))
    return next(std::move(request), std::move(reply));
  AlterScramResponse response;
  for (const auto& [user, outcome] : check_scram_changes(request, {})) {
    response.results.push_back({user, KafkaError::kClusterAuthorizationFailed,
                                "changing users needs the Alter operation on the cluster"});
  }
  reply(std::move(response));
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
