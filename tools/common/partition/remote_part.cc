// Compares a partition's copy of its manifest with its local start offset.
#include "tools/common/partition/remote_part.h"

#include <algorithm>
#include <utility>

#include "tools/common/cli.h"
#include "tools/common/text.h"

namespace oncelog::tools {

RemotePart RemotePart::read(FileSystem& files, const std::string& directory, Offset local_start) {
  RemotePart part{directory, local_start};
  Result<std::optional<RemoteManifest>> copy = read_manifest_copy(files, directory);
  if (!copy.ok()) {
    part.status = copy.status();
    return part;
  }
  const Result<std::optional<LogOptions>> stored = read_stored_options(files, directory);
  const bool has_settings = stored.ok() && stored->has_value();
  const bool is_enabled = has_settings && (*stored)->remote_storage_enable;
  // After tiering was turned off, the copy remains until the objects are deleted.
  if (is_enabled || !has_settings) part.manifest = std::move(copy).value();
  if (is_enabled && !part.manifest && local_start > 0) {
    part.status = make_error(ErrorCode::kDamaged, "the file is missing, but the log is tiered")
                      .at(directory + "/oncelog.manifest");
  }
  return part;
}

RemotePart RemotePart::read(FileSystem& files, const PartitionInspector& log) {
  return read(files, log.directory().path, log.offsets().log_start);
}

Offset RemotePart::log_start() const {
  return manifest ? std::min(manifest->start, local_start) : local_start;
}

std::optional<VerifyFinding> RemotePart::gap() const {
  if (!manifest || manifest->end >= local_start) return std::nullopt;
  return VerifyFinding{
      "", -1, manifest->end, Severity::kError,
      text("neither the local segments nor the uploaded ones in oncelog.manifest hold {}",
           offset_range_text(manifest->end, local_start - 1))};
}

const RemoteSegment* RemotePart::copy_for(const VerifyFinding& finding) const {
  const bool is_about_batches = finding.file.empty() || finding.file.ends_with(".log");
  if (!manifest || !is_about_batches || finding.severity != Severity::kError) return nullptr;
  const auto found =
      std::ranges::upper_bound(manifest->segments, finding.offset, {}, &RemoteSegment::end_offset);
  return found != manifest->segments.end() && found->base_offset <= finding.offset ? &*found
                                                                                   : nullptr;
}

std::string RemotePart::note() const {
  if (!status.ok()) {
    return text("records below offset {} may be in the bucket of tiered storage ({})", local_start,
                to_string(status.error()));
  }
  const Offset end = manifest ? std::min(manifest->end, local_start) : local_start;
  return text("only the local part of this tiered log is included; the bucket has {}",
              offset_range_text(log_start(), end - 1));
}

void RemotePart::warn() const {
  if (has_history()) print_error(text("{}: {}", directory, note()));
}

Json RemotePart::json() const {
  if (!status.ok()) return Json::object({{"error", to_string(status.error())}});
  if (!manifest) return {};
  return Json::object({{"logStartOffset", log_start()},
                       {"localStartOffset", local_start},
                       {"remoteEndOffset", manifest->end},
                       {"segments", manifest->segments.size()}});
}

void RemotePart::add_to(Json& report) const {
  if (Json member = json(); !member.is_null()) report.set("remote", std::move(member));
}

}  // namespace oncelog::tools
