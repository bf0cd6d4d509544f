// The small files of a data directory from arbitrary bytes. The first byte selects the parser.
// Checksums are added, because a fuzzer cannot guess them.
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/sim.h"
#include "oncelog/state_file.h"

#include "fuzz/require.h"
#include "storage/base/crc32c.h"
#include "storage/base/xxh3.h"
#include "tools/broker/cluster/health_table.h"
#include "tools/broker/replication/in_sync_times.h"
#include "tools/broker/topics/remote_deletions.h"
#include "tools/common/metadata/member_file.h"
#include "tools/common/metadata/topic_file.h"
#include "txn/datadir/catalog_file.h"
#include "txn/log/settings/settings_file.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);

namespace oncelog::tools {
namespace {

constexpr const char* kDataDir = "/data";

void put_file(FileSystem& files, std::string_view name, std::string_view contents) {
  require(StateFile{name}.save_encoded(files, kDataDir, contents).ok());
}

/// Whether it succeeded. Invalid contents must be reported as corruption.
bool is_valid(const Status& status) {
  require(status.ok() || status.error().code == ErrorCode::kDamaged);
  return status.ok();
}

void read_member_file(FileSystem& files, const std::string& text) {
  for (const std::string& contents : {text, StateFile().encode(text)}) {  // 0.1.3 has no checksum
    put_file(files, kMemberFile, contents);
    const Result<MemberFile> file = load_member_file(files, kDataDir);
    if (!is_valid(file.status())) continue;
    require(save_member_file(files, kDataDir, *file).ok());
    const MemberFile again = load_member_file(files, kDataDir).value();
    require(again.broker_epoch == file->broker_epoch && again.incarnations == file->incarnations);
  }
}

void read_repairs(FileSystem& files, const std::string& text) {
  put_file(files, "oncelog.repairs", text);
  broker::HealthTable table;
  if (!is_valid(table.load(files, kDataDir))) return;
  broker::HealthTable again;
  require(table.save(files, {kDataDir}).ok() && again.load(files, kDataDir).ok());
  require(again.entries().size() == table.entries().size());
  for (const auto& [name, health] : table.entries()) {
    require(again.of(name).is_damaged == health.is_damaged);
    require(again.of(name).completeness == health.completeness);
  }
}

void read_times(FileSystem& files, const std::string& text) {
  put_file(files, "oncelog.in-sync-times", StateFile().encode(text));
  for (const auto& [name, entry] : broker::read_in_sync_times(files, kDataDir))
    require(!name.empty() && text.contains(name));
}

void read_deletion_note(FileSystem& files, const std::string& text) {
  put_file(files, "note", StateFile().encode(text));
  const auto logs = broker::load_deletion_note(files, std::string(kDataDir) + "/note");
  if (!is_valid(logs.status())) return;
  for (const broker::DeletedRemoteLog& log : *logs)
    require(!log.topic_id.empty() && text.contains(log.name.topic));
}

void read_settings(FileSystem& files, const std::string& text) {
  const std::uint32_t checksum = crc32c(std::as_bytes(std::span(text)));
  put_file(files, kSettingsFile, text + "crc32c=" + std::to_string(checksum) + '\n');
  const Result<std::optional<LogSettings>> settings = read_log_settings(files, kDataDir);
  // An intact file of another version is not corrupt, because a corrupt one would be replaced.
  const bool is_intact = text.empty() || text.ends_with('\n');
  if (is_intact && !text.starts_with("version=1\n") && !text.starts_with("version=2\n")) {
    require(!settings.ok() && settings.error().code == ErrorCode::kUnsupportedFormat);
    return;
  }
  if (!is_valid(settings.status())) return;
  const auto encode = [](const LogSettings& one) {
    return encode_settings(one.options, one.origin);
  };
  const std::vector<std::byte> encoded = encode(settings->value());
  put_file(files, kSettingsFile, {reinterpret_cast<const char*>(encoded.data()), encoded.size()});
  require(encode(read_log_settings(files, kDataDir).value().value()) == encoded);
}

void read_catalog(FileSystem& /*files*/, const std::string& text) {
  const std::uint64_t checksum = xxh3_64(std::as_bytes(std::span(text)));
  const Result<CatalogFile> file =
      decode_catalog(text + "checksum " + std::to_string(checksum) + '\n');
  if (!is_valid(file.status())) return;
  const CatalogFile again = decode_catalog(encode_catalog(file->self, file->contents)).value();
  require(again.self == file->self && again.contents == file->contents);
}

void read_topics(FileSystem& /*files*/, const std::string& text) {
  const Result<TopicFile> file = decode_topics(text);
  if (!is_valid(file.status())) return;
  const std::string encoded = encode_topics(*file);
  require(encode_topics(decode_topics(encoded).value()) == encoded);
}

constexpr std::array kParsers{read_member_file, read_repairs, read_times, read_deletion_note,
                              read_settings,    read_catalog, read_topics};

}  // namespace
}  // namespace oncelog::tools

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using oncelog::tools::kParsers;
  if (size == 0) return 0;
  oncelog::SimIo io(std::make_shared<oncelog::SimDisk>());
  oncelog::require(io.files().make_directory(oncelog::tools::kDataDir).ok());
  kParsers.at(data[0] % kParsers.size())(io.files(), std::string(data + 1, data + size));
  return 0;
}
