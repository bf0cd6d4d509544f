// The command only stores the choice. The brokers then set the records aside, as for a backup, so
// an interruption leaves each replica either marked or unchanged.
#include "tools/cli/remote/adoption.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "oncelog/bucket_history.h"

#include "tools/cli/remote/bucket.h"
#include "tools/common/metadata/member_marker.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"

namespace oncelog::tools::remote {
namespace {

struct StoppedReplicas {
  std::map<std::string, std::shared_ptr<File>> locks;  // by data directory
  std::map<std::string, std::optional<BucketContradiction>> contradictions;
};

/// A single node has no election that could give it a later leader epoch.
Status check_single_node_can_adopt(const BucketContradiction& found, const std::string& directory) {
  if (!found.is_fenced && !found.has_seen_manifest) return {};
  return make_error(
             ErrorCode::kPolicyViolation,
             found.is_fenced
                 ? "a restore from the bucket has fenced this node; start the restored node instead"
                 : "the log was truncated after its last upload, and a single node does not "
                   "replace such a log; set the partition aside instead")
      .at(directory);
}

Status add_stopped_replica(FileSystem& files, ObjectStore& bucket, const std::string& directory,
                           StoppedReplicas& replicas) {
  ONCELOG_TRY_ASSIGN(const PartitionPlace place, existing_place(directory));
  ONCELOG_TRY(check_may_modify(directory));
  const std::string lock_path = place.root + "/.lock";
  if (std::shared_ptr<File>& lock = replicas.locks[place.root];
      !lock && files.stat(lock_path).ok()) {
    ONCELOG_TRY_ASSIGN(lock, files.open(lock_path, OpenMode::kReadWrite));
    ONCELOG_TRY(lock->lock());
  }
  ONCELOG_TRY_ASSIGN(const auto found, find_bucket_contradiction(files, directory, bucket));
  if (found && !is_member_directory(files, place.root))
    ONCELOG_TRY(check_single_node_can_adopt(*found, directory));
  replicas.contradictions[directory] = found;
  return {};
}

Status check_adoption(const StoppedReplicas& replicas, const AdoptionArguments& arguments) {
  const auto contradicts = [](const auto& entry) { return entry.second.has_value(); };
  if (std::ranges::none_of(replicas.contradictions, contradicts)) {
    return make_error(ErrorCode::kPolicyViolation,
                      "nothing was changed, because none of these replicas contradicts the bucket");
  }
  if (arguments.is_confirmed || arguments.dry_run) return {};
  return make_error(
      ErrorCode::kPolicyViolation,
      "nothing was changed; add --yes to serve the bucket's records instead of these");
}

std::string describe_adoption(const std::optional<BucketContradiction>& found, bool is_adopted) {
  if (!found) return "does not contradict the bucket";
  return text("contradicts the bucket; its next start {} {} aside, and continue at offset {}",
              is_adopted ? "will set" : "would set",
              offset_range_text(found->first, found->log_end - 1), found->bucket_end);
}

}  // namespace

Result<int> adopt_history(const AdoptionArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const auto io, system_io());
  ONCELOG_TRY_ASSIGN(const Bucket bucket, read_bucket(arguments.bucket));
  StoppedReplicas replicas;
  for (const std::string& directory : arguments.directories)
    ONCELOG_TRY(add_stopped_replica(io->files(), *bucket.store, directory, replicas));
  arguments.announce();
  Status status = check_adoption(replicas, arguments);
  Json items = Json::array();
  for (const auto& [directory, found] : replicas.contradictions) {
    const bool is_wanted = found && !arguments.dry_run;
    if (is_wanted && status.ok()) status = adopt_bucket_history(io->files(), directory);
    const bool is_adopted = is_wanted && status.ok();
    if (!arguments.json) print_line("{}: {}", directory, describe_adoption(found, is_adopted));
    Json item = Json::object({{"directory", directory}, {"adopted", is_adopted}});
    if (found) {
      item.set("firstOffset", found->first);
      item.set("logEndOffset", found->log_end);
      item.set("remoteStartOffset", found->bucket_start);
      item.set("remoteEndOffset", found->bucket_end);
    }
    items.push(std::move(item));
  }
  if (arguments.json)
    arguments.print_json(Json::object({{"ok", status.ok()}, {"replicas", std::move(items)}}));
  ONCELOG_TRY(status);
  return int{kExitFine};
}

}  // namespace oncelog::tools::remote
