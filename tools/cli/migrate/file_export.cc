// Rewrites the segments, and lets a repair build all other files of each partition.
#include "tools/cli/migrate/file_export.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <random>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/control_record.h"
#include "oncelog/log_options.h"
#include "oncelog/partition_copy.h"
#include "oncelog/repair.h"

#include "storage/internal/private_files.h"
#include "tools/cli/migrate/output_file.h"
#include "tools/cli/migrate/topic_rules.h"
#include "tools/common/io_files.h"
#include "tools/common/text.h"

namespace oncelog::tools::migrate {
namespace {

// Kafka allocates producer ids from 0, and oncelog from a base between 2^40 and 2^52.
constexpr ProducerId kLowProducerIdEnd = ProducerId{1} << 40;
constexpr ProducerId kRenumberedBegin = ProducerId{1} << 52;

class SegmentExporter {
 public:
  SegmentExporter(FileSystem& files, TimestampMs now) : files_(files), now_(now) {
    std::random_device entropy;
    id_base_ = std::uniform_int_distribution<ProducerId>(
        kRenumberedBegin, 2 * kRenumberedBegin - kLowProducerIdEnd)(entropy);
  }

  Status write(const SourceLog& log, const std::string& directory) {
    ONCELOG_TRY(files_.make_directory(directory));
    for (const PartitionFile& segment : log.segments) {
      if (segment.base_offset < log.log_end) ONCELOG_TRY(write_segment(log, segment, directory));
    }
    ONCELOG_TRY(write_markers(log, directory));
    return files_.sync_directory(directory);
  }

 private:
  Result<OutputFile> create_segment(const std::string& directory, Offset base) {
    return OutputFile::create(files_, text("{}/{:020}.log", directory, base));
  }

  Status append_relabeled(OutputFile& file, ProducerId id) {
    ONCELOG_TRY(relabel_batch(batch_, id >= 0 && id < kLowProducerIdEnd ? id_base_ + id : id, 0));
    return file.append(batch_);
  }

  /// The survey has established that only zeros or a torn write follow the valid batches.
  Status write_segment(const SourceLog& log, const PartitionFile& segment,
                       const std::string& directory) {
    ONCELOG_TRY_ASSIGN(OutputFile file, create_segment(directory, segment.base_offset));
    ONCELOG_TRY_ASSIGN(BatchScanner scanner, BatchScanner::open(*log.files, segment));
    while (true) {
      ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
      if (!batch || batch->header.base_offset >= log.log_end) return file.finish();
      batch_.assign(batch->bytes.begin(), batch->bytes.end());
      ONCELOG_TRY(batch->header.magic < 2 ? file.append(batch_)
                                          : append_relabeled(file, batch->header.producer_id));
      progress_.advance(std::ssize(batch_));
    }
  }

  /// The new active segment holds one marker for each open transaction.
  Status write_markers(const SourceLog& log, const std::string& directory) {
    ONCELOG_TRY_ASSIGN(OutputFile file, create_segment(directory, log.log_end));
    Offset offset = log.log_end;
    for (const OpenTransaction& open : log.open) {
      const auto type =
          open.status == OpenTxnStatus::kCommitting ? ControlType::kCommit : ControlType::kAbort;
      const Buffer marker =
          make_end_txn_marker(open.producer, {type, log.coordinator_epoch_max}, now_);
      batch_.assign(marker.bytes().begin(), marker.bytes().end());
      for (std::size_t i = 0; i < sizeof(Offset);
           ++i)  // the base offset: big-endian, outside the CRC
        batch_.at(i) = static_cast<std::byte>(offset >> (56 - 8 * i));
      ONCELOG_TRY(append_relabeled(file, open.producer.id));
      ++offset;
    }
    return file.finish();
  }

  FileSystem& files_;
  TimestampMs now_;
  ProducerId id_base_ = 0;
  std::vector<std::byte> batch_;
  Progress progress_{"writing the copy"};
};

Status save_text(FileSystem& files, const std::string& path, const std::string& content) {
  ONCELOG_TRY_ASSIGN(OutputFile file, OutputFile::create(files, path));
  ONCELOG_TRY(file.append(content));
  return file.finish();
}

/// One line of kafka-topics.sh arguments per topic.
std::string topic_arguments(const Source& source) {
  std::string out;
  for (const SourceTopic& topic : source.topics) {
    out += text("--topic={} --partitions={}", topic.name, topic.partitions);
    Properties config = topic.config;
    // The target's defaults are unknown here, so not even --topic-config can select these two.
    config.insert({{"retention.ms", "-1"}, {"retention.bytes", "-1"}});
    for (auto& [name, value] : config) {
      std::erase(value, ' ');
      out += text(" --config={}={}", name, value);
    }
    out += '\n';
  }
  return out;
}

/// The input of kafka-consumer-groups.sh --reset-offsets --from-file.
Status save_groups(FileSystem& files, const Groups& groups, const std::string& directory) {
  std::string names;
  std::string rows;
  for (const auto& [group, offsets] : groups) {
    names += text("--group={}\n", group);
    std::string quoted;
    for (const char character : group)
      quoted.append(character == '"' ? 2 : 1, character);
    for (const auto& [name, committed] : offsets)
      rows += text("\"{}\",{},{},{}\n", quoted, name.topic, name.partition, committed.offset);
  }
  ONCELOG_TRY(save_text(files, directory + "/groups.txt", names));
  return save_text(files, directory + "/group-offsets.csv", rows);
}

/// Reads the written segments again: they must hold the same committed records, and no open
/// transaction.
Status check_export(FileSystem& files, const SourceLog& log, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(auto segments,
                     list_partition_files(files, directory, PartitionFileKind::kLog));
  const LogFiles written{&files,        log.name,
                         directory,     std::move(segments),
                         log.log_start, log.log_end + std::ssize(log.open)};
  ONCELOG_TRY_ASSIGN(const SourceLog copy,
                     survey_log(
                         written, [](const ProducerIdentity&) { return OpenTxnStatus::kUnknown; },
                         [](std::int64_t) {}));
  if (copy.open.empty() && copy.committed.records == log.committed.records &&
      copy.committed.bytes == log.committed.bytes)
    return {};
  return make_error(ErrorCode::kDamaged,
                    text("the copy differs from the source: {} of {} committed records",
                         copy.committed.records, log.committed.records))
      .at(log.path);
}

Status export_partitions(FileSystem& files, const Source& source, const std::string& data_dir,
                         TimestampMs now) {
  ONCELOG_TRY(make_private_directory(files, data_dir));
  SegmentExporter exporter(files, now);
  std::string starts;
  std::string ends;
  for (const SourceTopic& topic : source.topics) {
    for (const SourceLog& log : topic.logs) {
      const std::string directory = text("{}/{}", data_dir, to_string(log.name));
      ONCELOG_TRY(exporter.write(log, directory));
      ONCELOG_TRY(check_export(files, log, directory));
      starts += text("{} {} {}\n", topic.name, log.name.partition, log.log_start);
      ends +=
          text("{} {} {}\n", topic.name, log.name.partition, log.log_end + std::ssize(log.open));
    }
  }
  const std::string header = text("0\n{}\n", std::ranges::count(starts, '\n'));
  ONCELOG_TRY(save_text(files, data_dir + "/log-start-offset-checkpoint", header + starts));
  ONCELOG_TRY_ASSIGN(const RepairReport report, repair_partitions(files, data_dir));
  for (const PartitionRepair& partition : report.partitions) {
    if (!partition.remaining.empty())
      return make_error(ErrorCode::kDamaged, to_string(partition.remaining.front()))
          .at(partition.before.directory.path);
  }
  // With a recovery point, an incomplete transfer of the copy is reported as corruption.
  ONCELOG_TRY(save_text(files, data_dir + "/recovery-point-offset-checkpoint", header + ends));
  return files.sync_directory(data_dir);
}

/// Unknown names and most ranges depend on the target's version, and are left to it.
bool is_well_formed_setting(const std::string& name, const std::string& value) {
  if (name == "cleanup.policy" || name == "message.timestamp.type") {
    LogOptions options;
    return value.empty() || apply_config(options, Properties{{name, value}}).ok();
  }
  if (!name.ends_with(".ms") && !name.ends_with(".bytes") && name != "min.insync.replicas")
    return true;
  std::int64_t number = 0;
  const char* const end = value.data() + value.size();
  const auto parsed = std::from_chars(value.data(), end, number);
  return parsed.ec == std::errc() && parsed.ptr == end && (name != "retention.ms" || number >= -1);
}

}  // namespace

Status check_export_config(const Source& source, TimestampMs now, Findings& findings) {
  for (const SourceTopic& topic : source.topics) {
    for (const auto& [name, value] : topic.config) {
      if (!is_well_formed_setting(name, value))
        findings.refusals.push_back(text("{}: invalid value in {}={}", topic.name, name, value));
    }
    for (const SourceLog& log : topic.logs) {
      if (log.committed.records == 0) continue;
      for (const std::string& limit : violated_limits(topic.config, log.committed, now)) {
        if (!limit.starts_with("retention.")) continue;  // the others apply to produce requests
        findings.refusals.push_back(
            text("{}: {}; override it with --topic-config", to_string(log.name), limit));
      }
    }
  }
  for (const auto& group : source.groups) {
    const std::string& id = group.first;
    if (!id.empty() && id.find_first_of(std::string_view("\r\n\0", 3)) == std::string::npos)
      continue;
    findings.refusals.push_back(text(
        "Kafka's tools cannot set the offsets of group \"{}\", whose id is empty or has a line "
        "break or a NUL byte; leave it out with --skip-group",
        id));
  }
  return findings.verdict();
}

Status export_files(FileSystem& files, const Source& source, const std::string& destination,
                    TimestampMs now) {
  const std::string parent = std::filesystem::path(destination).parent_path().string();
  ONCELOG_TRY_ASSIGN(const auto scratch, TemporaryDirectory::make_in(parent, "oncelog-export"));
  const std::string staged = scratch.path() + "/copy";
  ONCELOG_TRY(make_private_directory(files, staged));
  ONCELOG_TRY(save_text(files, staged + "/topics.txt", topic_arguments(source)));
  ONCELOG_TRY(save_groups(files, source.groups, staged));
  ONCELOG_TRY(export_partitions(files, source, staged + "/data", now));
  ONCELOG_TRY(files.sync_directory(staged));
  ONCELOG_TRY(files.rename(staged, destination));
  return files.sync_directory(parent);
}

}  // namespace oncelog::tools::migrate
