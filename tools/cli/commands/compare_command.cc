// `oncelog compare`: where two replicas of a partition begin to differ.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/partition_files.h"

#include "tools/common/commands.h"
#include "tools/common/json.h"
#include "tools/common/partition/each_partition.h"
#include "tools/common/partition/partition.h"
#include "tools/common/partition/reader_io.h"
#include "tools/common/partition/remote_part.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct CompareArguments {
  std::string first;
  std::string second;
  bool json = false;
  bool replicas = false;
};

/// What stands at a place of one replica.
struct Seen {
  std::string file;
  std::int64_t position = -1;
  BatchHeader header;
  std::string bad;  ///< why the bytes there are no batch
};

/// One replica, read batch by batch.
class Side {
 public:
  static Result<Side> open(FileSystem& files, const std::string& path) {
    ONCELOG_TRY_ASSIGN(const PartitionDirectory partition, find_partition(files, path));
    print_notes(partition);
    Side side;
    ONCELOG_TRY_ASSIGN(side.segments_,
                       list_partition_files(files, partition.path, PartitionFileKind::kLog));
    side.directory = partition.path;
    side.start = std::max(side.segments_.empty() ? 0 : side.segments_.front().base_offset,
                          partition.checkpoints.log_start.value_or(0));
    side.end = side.start;
    const RemotePart remote = RemotePart::read(files, partition.path, side.start);
    remote.warn();
    side.log_start = remote.log_start();
    return side;
  }

  /// Moves `at` to the next invalid bytes, or the next batch that ends at or after `from`.
  Status advance(FileSystem& files, Offset from) {
    at.reset();
    while (index_ + 1 < segments_.size() && segments_[index_ + 1].base_offset <= from)
      ++index_;
    while (!at && index_ < segments_.size()) {
      const PartitionFile& segment = segments_[index_];
      if (!scanner_) {
        ONCELOG_TRY_ASSIGN(scanner_, BatchScanner::open(files, segment));
      }
      ONCELOG_TRY_ASSIGN(const auto batch, scanner_->next());
      if (batch) {
        if (batch->header.last_offset() < from) continue;
        at = Seen{segment.name(), batch->position, batch->header, {}};
        end = batch->header.next_offset();
      } else if (const auto bad = scanner_->invalid(); bad && !bad->zero_filled) {
        at = Seen{segment.name(), bad->position, {}, bad->what};
        at->header.base_offset = bad->expected_offset;
      } else {
        scanner_.reset();
        ++index_;
      }
    }
    return {};
  }

  std::string directory;
  Offset start = 0;        ///< of the files
  Offset log_start = 0;    ///< lower than `start` if a bucket has older records
  Offset end = 0;          ///< behind the last batch read
  std::optional<Seen> at;  ///< nothing: the log has ended

 private:
  std::vector<PartitionFile> segments_;
  std::size_t index_ = 0;
  std::optional<BatchScanner> scanner_;
};

/// How two batches, or a batch and its absence, differ.
enum class Difference { kNone, kBadBytes, kOffsets, kLeaderEpoch, kContent, kLogStart, kLogEnd };

const char* name_of(Difference difference) {
  switch (difference) {
    case Difference::kNone:
      return "none";
    case Difference::kBadBytes:
      return "badBytes";
    case Difference::kOffsets:
      return "offsets";
    case Difference::kLeaderEpoch:
      return "leaderEpoch";
    case Difference::kContent:
      return "content";
    case Difference::kLogStart:
      return "logStartOffset";
    case Difference::kLogEnd:
      return "logEndOffset";
  }
  return "none";
}

const char* description_of(Difference difference) {
  switch (difference) {
    case Difference::kNone:
      return "none";
    case Difference::kBadBytes:
      return "invalid batch";
    case Difference::kOffsets:
      return "different offsets";
    case Difference::kLeaderEpoch:
      return "different leader epochs";
    case Difference::kContent:
      return "different content";
    case Difference::kLogStart:
      return "different log start offsets";
    case Difference::kLogEnd:
      return "different log end offsets";
  }
  return "none";
}

Difference difference_of(const Seen& a, const Seen& b) {
  if (!a.bad.empty() || !b.bad.empty()) return Difference::kBadBytes;
  if (a.header.base_offset != b.header.base_offset ||
      a.header.last_offset() != b.header.last_offset()) {
    return Difference::kOffsets;
  }
  // The CRC covers neither; a batch that a new leader wrote differs in its epoch first.
  if (a.header.leader_epoch != b.header.leader_epoch) return Difference::kLeaderEpoch;
  const bool same = a.header.crc == b.header.crc && a.header.magic == b.header.magic &&
                    a.header.size_bytes() == b.header.size_bytes();
  return same ? Difference::kNone : Difference::kContent;
}

struct Comparison {
  Side a;
  Side b;
  Offset from = 0;           ///< the first offset that both may have
  Offset same_until = 0;     ///< exclusive
  std::int64_t batches = 0;  ///< that are the same
  Difference difference = Difference::kNone;
};

/// REQUIRES: one side has ended.
Difference difference_at_end(const Side& a, const Side& b, bool needs_equal_range) {
  if ((a.at && !a.at->bad.empty()) || (b.at && !b.at->bad.empty())) return Difference::kBadBytes;
  if (!needs_equal_range) return Difference::kNone;
  if (a.log_start != b.log_start) return Difference::kLogStart;
  return a.at || b.at ? Difference::kLogEnd : Difference::kNone;
}

Result<Comparison> compare(FileSystem& files, const CompareArguments& arguments) {
  Progress progress(text("comparing {}", arguments.first), segment_bytes(files, arguments.first));
  Comparison out;
  ONCELOG_TRY_ASSIGN(out.a, Side::open(files, arguments.first));
  ONCELOG_TRY_ASSIGN(out.b, Side::open(files, arguments.second));
  out.from = std::max(out.a.start, out.b.start);
  out.same_until = out.from;
  for (;;) {
    ONCELOG_TRY(out.a.advance(files, out.from));
    ONCELOG_TRY(out.b.advance(files, out.from));
    if (!out.a.at || !out.b.at) {
      out.difference = difference_at_end(out.a, out.b, arguments.replicas);
      return out;
    }
    out.difference = difference_of(*out.a.at, *out.b.at);
    if (out.difference != Difference::kNone) return out;
    out.same_until = out.a.end;
    progress.advance(out.a.at->header.size_bytes());
    ++out.batches;
  }
}

Offset first_difference(const Comparison& result) {
  if (result.difference == Difference::kLogStart)
    return std::min(result.a.log_start, result.b.log_start);
  const auto place = [](const Side& side) {
    return side.at ? side.at->header.base_offset : side.end;
  };
  return std::min(place(result.a), place(result.b));
}

Json seen_json(const Side& side) {
  if (!side.at) return {};
  const BatchHeader& header = side.at->header;
  Json out = Json::object({{"file", side.at->file},
                           {"position", side.at->position},
                           {"baseOffset", header.base_offset}});
  if (!side.at->bad.empty()) {
    out.set("bad", side.at->bad);
    return out;
  }
  out.set("lastOffset", header.last_offset());
  out.set("partitionLeaderEpoch", header.leader_epoch);
  out.set("crc", header.crc);
  out.set("sizeInBytes", header.size_bytes());
  out.set("producerId", header.producer_id);
  return out;
}

void print_json(const Comparison& result) {
  Json first;
  if (result.difference != Difference::kNone) {
    const auto side_json = [&result](const Side& side) {
      return result.difference == Difference::kLogStart
                 ? Json::object({{"logStartOffset", side.log_start}})
                 : seen_json(side);
    };
    first = Json::object({{"offset", first_difference(result)},
                          {"what", name_of(result.difference)},
                          {"first", side_json(result.a)},
                          {"second", side_json(result.b)}});
  }
  print_line("{}", to_text(Json::object({{"ok", result.difference == Difference::kNone},
                                         {"first", result.a.directory},
                                         {"second", result.b.directory},
                                         {"fromOffset", result.from},
                                         {"sameUntilOffset", result.same_until},
                                         {"batches", result.batches},
                                         {"firstDifference", std::move(first)}})));
}

void print_side(const Side& side) {
  if (!side.at) {
    print_line("  {} ends there", side.directory);
    return;
  }
  const BatchHeader& header = side.at->header;
  const std::string place =
      text("{}/{} at byte {}", side.directory, side.at->file, side.at->position);
  if (!side.at->bad.empty()) {
    print_line("  {}: {}", place, side.at->bad);
    return;
  }
  print_line("  {}: {}, leader epoch {}, crc {:08x}, {} bytes, producer {}", place,
             offset_range_text(header.base_offset, header.last_offset()), header.leader_epoch,
             header.crc, header.size_bytes(), header.producer_id);
}

void print_text(const Comparison& result) {
  if (result.batches > 0) {
    print_line("identical: {}, {}", offset_range_text(result.from, result.same_until - 1),
               count_text(result.batches, "batch"));
  }
  if (result.difference == Difference::kNone) {
    const Side* const longer = result.a.at ? &result.a : result.b.at ? &result.b : nullptr;
    if (longer == nullptr) {
      print_line("both end at offset {}", result.same_until);
    } else {
      print_line("{} continues at offset {}, where the other replica ends", longer->directory,
                 longer->at->header.base_offset);
    }
    return;
  }
  print_line("first difference at offset {}: {}", first_difference(result),
             description_of(result.difference));
  for (const Side* const side : {&result.a, &result.b}) {
    if (result.difference == Difference::kLogStart) {
      print_line("  {} starts at offset {}", side->directory, side->log_start);
    } else {
      print_side(*side);
    }
  }
}

int compare_partitions(FileSystem& files, const CompareArguments& arguments) {
  const auto result = compare(files, arguments);
  if (!result.ok()) return fail(result.error());
  if (arguments.json) {
    print_json(*result);
  } else {
    print_text(*result);
  }
  return result->difference == Difference::kNone ? kExitFine : kExitDamaged;
}

std::string counterpart_in(const PartitionListing& other, const std::string& path) {
  return other.data_dir + path.substr(path.rfind('/'));
}

/// Brokers hold different sets of replicas, so a partition without a counterpart is only named.
PartitionListing common_partitions(const PartitionListing& first, const PartitionListing& second) {
  PartitionListing out = first;
  out.partitions.clear();
  out.unreadable.insert(out.unreadable.end(), second.unreadable.begin(), second.unreadable.end());
  out.skipped.insert(out.skipped.end(), second.skipped.begin(), second.skipped.end());
  for (const auto& [own, other] : {std::pair(&first, &second), std::pair(&second, &first)}) {
    for (const std::string& path : own->partitions) {
      if (!std::ranges::binary_search(other->partitions, counterpart_in(*other, path))) {
        out.skipped.push_back({path, text("not in {}", other->data_dir)});
      } else if (own == &first) {
        out.partitions.push_back(path);
      }
    }
  }
  return out;
}

int run(const CompareArguments& arguments) {
  const auto io = reader_io();
  if (!io.ok()) return fail(io.error());
  FileSystem& files = *io->files;
  const auto first = list_partitions(files, arguments.first);
  if (!first.ok()) return fail(first.error());
  const auto second = list_partitions(files, arguments.second);
  if (!second.ok()) return fail(second.error());
  if (!first->is_data_dir || !second->is_data_dir) return compare_partitions(files, arguments);
  const PartitionListing common = common_partitions(*first, *second);
  if (common.partitions.empty()) {
    print_error(text("{} and {} have no partition in common", first->data_dir, second->data_dir));
    return kExitTrouble;
  }
  std::size_t matching = 0;
  const int code = for_each_partition(common, arguments.json, [&](const std::string& path) {
    if (!arguments.json) print_line("{}:", path);
    const int one = compare_partitions(
        files, {path, counterpart_in(*second, path), arguments.json, arguments.replicas});
    if (one == kExitFine) ++matching;
    return one;
  });
  if (!arguments.json)
    print_line("no difference in {} of {}", matching,
               count_text(common.partitions.size(), "partition"));
  return code;
}

}  // namespace

void add_compare(Cli& cli) {
  const auto arguments = std::make_shared<CompareArguments>();
  cli.add("compare",
          "Find the first difference between two replicas.\n"
          "Compares the offsets, leader epoch and CRC of each batch in the range that both\n"
          "replicas contain. A longer log is a difference only with --replicas. Exits with\n"
          "1 if they differ or a batch is invalid. Read-only.\n"
          "Of two data directories, it compares the partitions that both have.",
          "oncelog compare /mnt/broker1/data/orders-0 /mnt/broker2/data/orders-0")
      .path("DIR", arguments->first, "partition directory or data directory")
      .path("OTHER", arguments->second, "the same kind of directory from another broker")
      .flag("--replicas", arguments->replicas, "also require equal log start and end offsets")
      .flag("--json", arguments->json, "print a JSON object per partition")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
