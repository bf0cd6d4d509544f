// The loop over a data directory that commands share.
#include "tools/common/partition/each_partition.h"

#include <algorithm>
#include <utility>

#include "tools/common/cli.h"
#include "tools/common/text.h"

namespace oncelog::tools {

int report_skipped(const PartitionListing& listing, Json* json) {
  int code = kExitFine;
  for (const PartitionListing::Skipped& skipped : listing.skipped) {
    if (json != nullptr)
      json->push(Json::object({{"directory", skipped.path}, {"reason", skipped.reason}}));
    if (std::ranges::count(listing.unreadable, skipped.path) > 0) {
      print_error(text("{}: {}", skipped.path, skipped.reason));
      code = kExitTrouble;
    } else if (json == nullptr) {
      print_line("note: {}: skipped: {}", skipped.path, skipped.reason);
    }
  }
  return code;
}

int report_unreadable(const PartitionListing& listing) {
  Json unused = Json::array();
  return report_skipped(listing, &unused);
}

int for_each_partition(const PartitionListing& listing, bool json,
                       const std::function<int(const std::string& path)>& run) {
  Json skipped = Json::array();
  int code = report_skipped(listing, json ? &skipped : nullptr);
  for (const std::string& path : listing.partitions)
    code = std::max(code, run(path));
  if (listing.is_data_dir && json) {
    print_line("{}", to_text(Json::object({{"ok", code == kExitFine},
                                           {"dataDirectory", listing.data_dir},
                                           {"partitions", listing.partitions.size()},
                                           {"skipped", std::move(skipped)}})));
  }
  return code;
}

int refuse_for_data_dir(const char* option, const PartitionListing& listing) {
  print_error(
      text("{} applies to one partition, but {} is a data directory", option, listing.data_dir));
  return kExitTrouble;
}

}  // namespace oncelog::tools
