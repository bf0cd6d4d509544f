// Loading the stored ACLs and credentials, and the queue of changes.
#include "tools/broker/security/security_changes.h"

#include <algorithm>
#include <utility>

#include "tools/broker/net/ask.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/options/broker_options.h"
#include "tools/broker/sasl/scram.h"
#include "tools/broker/security/unenforced_warnings.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

bool has_scram_listener(const SecurityOptions& security) {
  return std::ranges::any_of(security.listeners, [](const auto& named) {
    const ListenerSecurity& listener = named.second;
    return uses_sasl(listener.protocol) &&
           std::ranges::any_of(listener.sasl.mechanisms, [](SaslMechanism mechanism) {
             return mechanism != SaslMechanism::kPlain;
           });
  });
}

Result<std::optional<ClusterMetadata>> read_kafka_security(const BrokerOptions& options,
                                                           const DataDirectories& directories) {
  if (options.metadata_dir.empty()) return std::optional<ClusterMetadata>();
  Result<std::optional<ClusterMetadata>> kafka =
      read_cluster_metadata(options.io->files(), options.metadata_dir);
  if (!kafka.ok() && std::ranges::count(directories.offline, options.metadata_dir) > 0)
    return std::optional<ClusterMetadata>();
  return kafka;
}

/// A forgotten --config must not serve the topics to everyone.
Status check_acls_are_enforced(const AuthorizerOptions& authorizer, const SecurityFile& contents,
                               const std::optional<ClusterMetadata>& kafka) {
  // Nothing is imported from a metadata log with a record that cannot be read.
  const bool may_have_acls =
      !contents.acls.empty() || (kafka && !kafka->skipped_security_record.empty());
  if (!may_have_acls || authorizer.enabled || authorizer.is_declined) return {};
  return make_error(
      ErrorCode::kPolicyViolation,
      text("the data directory {} ACLs, but this broker has no authorizer; give its --config with "
           "{}, or allow every client everything with --override authorizer.class.name=",
           contents.acls.empty() ? "may have" : "has", kAuthorizerSetting));
}

SecurityChange everything_in(const SecurityFile& contents) {
  SecurityChange change;
  for (const Acl& acl : contents.acls)
    change.acls.push_back({acl});
  change.credentials.insert(contents.credentials.begin(), contents.credentials.end());
  return change;
}

}  // namespace

SecurityChanges::SecurityChanges(Loop& loop, SecurityState& state, std::shared_ptr<Io> io,
                                 std::shared_ptr<Store> store)
    : loop_(loop), state_(state), disk_([&] {
        FileSystem& files = io->files();
        return std::make_shared<Disk>(
            Disk{std::move(io), std::move(store), {files, random_scram_text()}});
      }()) {}

Status SecurityChanges::load(const BrokerOptions& options,
                             const std::function<Status(const ClusterMetadata&)>& check_kafka) {
  const DataDirectories directories = data_directories_of(*disk_->store);
  ONCELOG_TRY_ASSIGN(const std::optional<ClusterMetadata> kafka,
                     read_kafka_security(options, directories));
  if (kafka) ONCELOG_TRY(check_kafka(*kafka));
  const bool is_enforced = state_.has_authorizer() || has_scram_listener(options.security);
  SecurityStorage& storage = disk_->storage;
  ONCELOG_TRY_ASSIGN(const std::vector<CatalogNote> notes,
                     storage.load({directories.online, directories.offline,
                                   kafka ? &*kafka : nullptr, is_enforced}));
  ONCELOG_TRY(check_acls_are_enforced(options.security.authorizer, storage.contents(), kafka));
  if (options.is_trial) return {};
  for (const CatalogNote& note : notes)
    log_event(Level::kWarn, note.event, note.about, note.message);
  if (const Status repaired = storage.repair(); !repaired.ok())
    log_event(Level::kWarn, "security_not_saved", "broker", to_string(repaired.error()));
  must_warn_of_kafka_ = kafka.has_value();
  if (kafka) UnenforcedWarnings().check(*kafka);
  const SecurityFile& contents = storage.contents();
  state_.apply(everything_in(contents));
  if (is_enforced) {
    log_event(
        Level::kInfo, "security_loaded", "broker",
        text("ACLs: {}, SCRAM credentials: {}", contents.acls.size(), contents.credentials.size()));
  }
  return {};
}

void SecurityChanges::submit(Plan plan, Done done) {
  pending_.push_back({std::move(plan), std::move(done)});
  start_next();
}

void SecurityChanges::start_next() {
  while (!is_busy_ && !pending_.empty()) {
    std::optional<SecurityChange> planned = pending_.front().plan();
    if (!planned) {
      const Done done = std::move(pending_.front().done);
      pending_.pop_front();
      done({});
      continue;
    }
    is_busy_ = true;
    const auto change = std::make_shared<const SecurityChange>(std::move(*planned));
    ask(
        loop_,
        [disk = disk_, change] {
          return disk->storage.commit(*change, data_directories_of(*disk->store).offline);
        },
        guard(weak_from_this(),
              [this, change](const Status& outcome) { finish(*change, outcome); }));
  }
}

void SecurityChanges::finish(const SecurityChange& change, const Status& outcome) {
  if (outcome.ok()) {
    state_.apply(change);
    if (!change.empty() && std::exchange(must_warn_of_kafka_, false))
      log_event(Level::kWarn, "security_differs", "broker", kSecurityDiffers);
  } else {
    log_event(Level::kError, "security_not_saved", "broker", to_string(outcome.error()));
  }
  const Done done = std::move(pending_.front().done);
  pending_.pop_front();
  is_busy_ = false;
  done(outcome);
  start_next();
}

}  // namespace oncelog::tools::broker
