// Removes a partition's directory from a copy of a closed node's disk. The log must then refuse to
// open until the loss is accepted, and a power loss must not undo the acceptance.
#include <memory>
#include <string>

#include "oncelog/inspect.h"
#include "oncelog/recorded_loss.h"

#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

Result<std::shared_ptr<Store>> open_copy(const Node& node, const std::shared_ptr<SimIo>& io) {
  return Store::open({.data_dirs = node.known.directories.paths,
                      .io = io,
                      .driver = Driver::kCaller,
                      .background = false,
                      .recovery_threads = 1,
                      .reserve_bytes = 0});
}

}  // namespace

void check_lost_directory(Node& node, std::size_t log, const std::string& directory) {
  const std::shared_ptr<SimDisk> disk = node.machine.disk().clone();
  const auto io = std::make_shared<SimIo>(disk);
  FileSystem& files = io->files();
  const Result<PartitionDirectory> found = find_partition(files, directory);
  if (!found.ok() || !found->checkpoints.clean_shutdown || found->checkpoints.recovery_point <= 0)
    return;
  // The checkpoints cannot distinguish this loss from the removal of an obsolete copy.
  for (const std::string& data_dir : node.known.directories.paths) {
    const Result<PartitionListing> listing = list_partitions(files, data_dir);
    if (!listing.ok() || !listing->skipped.empty()) return;
  }
  if (!files.rename(directory, "/lost").ok() || !files.sync_directory(found->data_dir).ok()) return;

  const TopicPartition name = name_of_log(log);
  {
    const auto store = open_copy(node, io);
    if (!store.ok()) return;
    const Status refused = (*store)->open_log(name).status();
    node.expect(!refused.ok(), Invariant::kDoesNotOpen, log,
                "a log that had records opens empty without its directory");
    if (refused.ok() || refused.error().code != ErrorCode::kDamaged) return;
    node.expect(accept_recorded_losses(files, refused.error().path).ok(), Invariant::kDoesNotOpen,
                log, "the loss of the directory cannot be accepted");
  }
  disk->power_cut(PowerCut::kSubset, node.known.last_id);
  const auto store = open_copy(node, std::make_shared<SimIo>(disk));
  const Status opened = store.ok() ? (*store)->open_log(name).status() : store.status();
  if (!opened.ok() && opened.error().code == ErrorCode::kDamaged)
    node.fail(Invariant::kDoesNotOpen, log, "after the acceptance: " + to_string(opened.error()));
}

}  // namespace oncelog::torture::store_level
