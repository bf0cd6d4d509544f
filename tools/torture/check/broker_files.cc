// Reads the files that Kafka would load.
#include "tools/torture/check/broker_files.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>

#include "tools/torture/kafka/loader.h"

namespace oncelog::torture {
namespace {

constexpr std::size_t kReadBytes = 4096;

/// Appends the whole file to `out`, and returns its size.
Result<std::size_t> append_file(FileSystem& files, const std::string& path,
                                std::vector<std::byte>& out) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files.open(path, OpenMode::kRead));
  const std::size_t begin = out.size();
  while (true) {
    const std::size_t at = out.size();
    out.resize(at + kReadBytes);
    ONCELOG_TRY_ASSIGN(const std::size_t count, file->read_at(static_cast<std::int64_t>(at - begin),
                                                              std::span(out).subspan(at)));
    out.resize(at + count);
    if (count < kReadBytes) return out.size() - begin;
  }
}

/// Kafka's loader gets every file. The checks without it read only segments and their indexes.
bool concerns_a_broker(const std::string& name) {
  static const bool everything = kafka::has_loader();
  return everything || name.ends_with(".log") || name.ends_with(".index") ||
         name.ends_with(".txnindex") || name.ends_with(".swap");
}

}  // namespace

Result<DataDirFiles> DataDirFiles::read(FileSystem& files, const std::string& data_dir) {
  DataDirFiles out;
  for (const char* const name : {".kafka_cleanshutdown", "recovery-point-offset-checkpoint",
                                 "log-start-offset-checkpoint"}) {
    std::vector<std::byte> bytes;
    const Result<std::size_t> count = append_file(files, data_dir + "/" + name, bytes);
    if (count.ok()) {
      out.files.emplace(name, std::move(bytes));
    } else if (count.error().code != ErrorCode::kNotFound) {
      return count.error();
    }
  }
  return out;
}

Status PartitionFiles::read(FileSystem& files, const std::string& directory) {
  entries_.clear();
  bytes_.clear();
  Result<std::vector<DirEntry>> listed = files.list(directory);
  if (!listed.ok()) {
    return listed.error().code == ErrorCode::kNotFound ? Status() : Status(listed.error());
  }
  for (DirEntry& entry : *listed) {
    if (entry.type != FileType::kRegular || !concerns_a_broker(entry.name)) continue;
    const std::size_t begin = bytes_.size();
    ONCELOG_TRY_ASSIGN(const std::size_t count,
                       append_file(files, directory + "/" + entry.name, bytes_));
    entries_.push_back({std::move(entry.name), begin, count});
  }
  std::sort(entries_.begin(), entries_.end(),
            [](const Entry& a, const Entry& b) { return a.name < b.name; });
  return {};
}

Hash128 PartitionFiles::hash(const DataDirFiles& data_dir, std::string_view facts) const {
  std::vector<std::byte> all;
  const auto add = [&all](std::string_view name, std::uint64_t number) {
    const auto text = std::as_bytes(std::span(name));
    all.insert(all.end(), text.begin(), text.end());
    for (unsigned shift = 0; shift < 64; shift += 8)
      all.push_back(static_cast<std::byte>((number >> shift) & 0xffU));
  };
  add(facts, facts.size());
  for (const Entry& entry : entries_) {
    add(entry.name, entry.bytes);
    add({}, xxh3_64(std::span(bytes_).subspan(entry.begin, entry.bytes)));
  }
  for (const auto& [name, bytes] : data_dir.files) {
    add(name, bytes.size());
    all.insert(all.end(), bytes.begin(), bytes.end());
  }
  return xxh3_128(all);
}

kafka::DirectoryImage PartitionFiles::image(const DataDirFiles& data_dir,
                                            const std::string& name) const {
  kafka::DirectoryImage out;
  out.partition_directory = name;
  out.root_files = data_dir.files;
  for (const Entry& entry : entries_) {
    const auto bytes = std::span(bytes_).subspan(entry.begin, entry.bytes);
    out.files.emplace_hint(out.files.end(), entry.name,
                           std::vector<std::byte>(bytes.begin(), bytes.end()));
  }
  return out;
}

}  // namespace oncelog::torture
