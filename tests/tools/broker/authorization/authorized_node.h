// A simulated broker with an authorizer, and clients that are authenticated as any principal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/tools/broker/authorization/sample_requests.h"
#include "tests/tools/broker/sim_broker.h"
#include "tools/broker/net/event_log.h"
#include "tools/torture/cluster/machines/sim_cluster.h"

namespace oncelog::tools::broker::samples {

class ExchangeConnection;

using Bytes = std::vector<std::byte>;

inline constexpr const char* kSuperUser = "User:admin";

enum class NodeKind : std::uint8_t { kSingle, kMember };

/// Broker 1. As a member it leads every partition, and broker 2 follows. Brokers connect to each
/// other as User:ANONYMOUS, which is a super user by default.
class AuthorizedNode {
 public:
  explicit AuthorizedNode(NodeKind kind, const std::function<void(BrokerOptions&)>& adjust = {});

  Broker& broker();
  /// REQUIRES: this is a member.
  simulation::SimCluster& cluster() { return *cluster_; }
  void run_for(std::int64_t ms);
  std::uint64_t disk_digest();
  /// Runs until background maintenance has caught up with earlier requests.
  void await_idle_disk();
  /// The log lines of all brokers that contain `part`.
  std::vector<std::string> log_lines(const std::string& part) const;

  /// A literal ACL for any host.
  void set_acl(const std::string& principal, const Need& need,
               AclPermission permission = AclPermission::kAllow);
  void create_topic(const std::string& name, std::int32_t partitions = 1);
  TopicId id_of(const std::string& topic) { return broker().topics().all().at(topic).id; }
  /// Creates the resources that sample_requests.h describes.
  Ids prepare_samples();

  /// Sends a request without its length on a new connection. Returns the response with its length,
  /// or nothing if the broker closes the connection.
  std::optional<Bytes> exchange(const std::string& principal, const Bytes& request);
  /// Sends the later requests of this principal on one connection.
  void keep_connection(const std::string& principal);
  /// Records in the response are valid until the next call. Throws if there is no valid response.
  template <class Response, class Request>
  Response call(const std::string& principal, std::int16_t key, std::int16_t version,
                Request request) {
    RequestHeader header{key, version, 1, "test"};
    response_ = exchange(principal, frame_of(header, std::move(request))).value();
    return simulation::decode_frame<Response>(simulation::describe_response_start, header,
                                              response_)
        .value();
  }
  template <class Request>
  static Bytes frame_of(const RequestHeader& header, Request request) {
    const Bytes frame =
        simulation::encode_frame(simulation::describe_request_start, header, std::move(request));
    return {frame.begin() + kLengthBytes, frame.end()};
  }

 private:
  bool run_until(const std::function<bool()>& done);
  void prepare_groups(Ids& ids);
  void prepare_transaction(Ids& ids);

  std::vector<std::string> log_;
  CapturedEventLog captured_{[this](const std::string& line) { log_.push_back(line); }};
  std::unique_ptr<SimBroker> single_;
  std::unique_ptr<simulation::SimCluster> cluster_;
  Bytes response_;
  std::map<std::string, std::shared_ptr<ExchangeConnection>> kept_;  // by principal
};

}  // namespace oncelog::tools::broker::samples
