// Parsing controller addresses, and choosing the controller to try next.
#include "tools/broker/controller_client/controller_quorum.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "tools/broker/net/event_log.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

std::optional<std::int32_t> parse_number(std::string_view digits, std::int32_t lowest,
                                         std::int32_t highest) {
  std::int32_t value = 0;
  const char* const end = digits.data() + digits.size();
  const auto parsed = std::from_chars(digits.data(), end, value);
  if (parsed.ec != std::errc() || parsed.ptr != end || value < lowest || value > highest)
    return std::nullopt;
  return value;
}

std::optional<ControllerAddress> parse_address(std::string_view entry, bool has_id) {
  std::optional<std::int32_t> node = -1;
  if (has_id) {
    const std::size_t at = entry.find('@');
    if (at == std::string_view::npos) return std::nullopt;
    node = parse_number(entry.substr(0, at), 0, INT32_MAX);
    entry.remove_prefix(at + 1);
  }
  // Kafka also accepts a listener name in front.
  if (const std::size_t scheme = entry.find("://"); scheme != std::string_view::npos)
    entry.remove_prefix(scheme + 3);
  const std::size_t colon = entry.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  std::string_view host = entry.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const std::optional<std::int32_t> port = parse_number(entry.substr(colon + 1), 1, UINT16_MAX);
  if (!node || !port || host.empty() || host.find_first_of("@[] ") != std::string_view::npos)
    return std::nullopt;
  return ControllerAddress{*node, {std::string(host), *port}};
}

Result<std::vector<ControllerAddress>> parse_addresses(std::string_view value, bool has_ids) {
  std::vector<ControllerAddress> addresses;
  for (std::size_t begin = 0; begin <= value.size();) {
    const std::size_t end = std::min(value.find(',', begin), value.size());
    std::string_view entry = value.substr(begin, end - begin);
    begin = end + 1;
    entry.remove_prefix(std::min(entry.find_first_not_of(" \t"), entry.size()));
    entry = entry.substr(0, entry.find_last_not_of(" \t") + 1);
    const std::optional<ControllerAddress> address = parse_address(entry, has_ids);
    if (!address) {
      return make_error(
          ErrorCode::kInvalidArgument,
          text("invalid controller \"{}\": expected {}HOST:PORT", entry, has_ids ? "ID@" : ""));
    }
    addresses.push_back(*address);
  }
  return addresses;
}

}  // namespace

Result<std::vector<ControllerAddress>> parse_quorum_voters(std::string_view value) {
  return parse_addresses(value, true);
}

Result<std::vector<ControllerAddress>> parse_bootstrap_controllers(std::string_view value) {
  return parse_addresses(value, false);
}

std::string missing_grant(const QuorumOptions& options, std::string_view operation) {
  return text(
      "the controller's authorizer denies this broker the {0} operation; add {1} to the "
      "controllers' super.users, or run: kafka-acls.sh --add --allow-principal {1} --cluster "
      "--operation {0}",
      operation, options.principal);
}

ControllerQuorum::ControllerQuorum(Loop& loop, Network& network, QuorumOptions options)
    : loop_(loop), network_(network), options_(std::move(options)) {
  learn_controllers({});
  candidate_ = known_.at(0);
}

void ControllerQuorum::confirm_candidate(const QuorumLeader& leader) {
  if (leader.node >= 0 && leader.epoch >= leader_.epoch) leader_ = leader;
  if (active_ == candidate_) return;
  active_ = candidate_;
  log_event(
      Level::kInfo, "controller_found", format_endpoint(candidate_),
      text("the active controller is node {} in quorum epoch {}", leader_.node, leader_.epoch));
  subscribers_.notify();
}

void ControllerQuorum::skip_candidate() {
  next_ = (next_ + 1) % known_.size();
  if (known_[next_] == candidate_) next_ = (next_ + 1) % known_.size();
  candidate_ = known_[next_];
}

bool ControllerQuorum::follow_hint(const QuorumLeader& leader,
                                   const std::vector<QuorumEndpoint>& endpoints) {
  // An epoch without a leader may never get one, and the real leader would reject it as unknown.
  if (leader.node < 0 || leader.epoch < leader_.epoch) return false;
  const bool is_new_epoch = leader.epoch > leader_.epoch;
  leader_ = leader;
  const Endpoint asked = candidate_;
  const auto voter = std::ranges::find(options_.controllers, leader.node, &ControllerAddress::node);
  const auto named = std::ranges::find(endpoints, leader.node, &QuorumEndpoint::node);
  if (voter != options_.controllers.end()) {
    candidate_ = voter->endpoint;
  } else if (named != endpoints.end()) {
    candidate_ = {named->host, named->port};
  }
  return is_new_epoch || candidate_ != asked;
}

void ControllerQuorum::learn_controllers(const ClusterMetadata& image) {
  known_.clear();
  bool is_static = false;
  for (const ControllerAddress& address : options_.controllers) {
    known_.push_back(address.endpoint);
    is_static = is_static || address.node >= 0;
  }
  if (is_static) return;
  for (const auto& [node, endpoints] : image.controllers) {
    const auto found = endpoints.find(options_.listener_name);
    if (found == endpoints.end()) continue;
    const Endpoint endpoint{found->second.host, found->second.port};
    if (std::ranges::find(known_, endpoint) == known_.end()) known_.push_back(endpoint);
  }
}

}  // namespace oncelog::tools::broker
