// The version is the first line of a state file without other contents.
#include "recovery/inspect/format_file.h"

#include "oncelog/state_file.h"

#include "storage/base/unknown_version.h"
#include "storage/internal/own_files.h"

namespace oncelog {
namespace {

/// Not version 1, because a release that predates this file refuses the directory only if one of
/// its state files has another version.
constexpr StateFile kStoredFormat{
    .name = kFormatFile,
    .remedy = "delete it, unless a later release of oncelog has opened the directory",
    .version_line = "version=2",
    .bytes_max = 4096};

}  // namespace

Result<bool> load_format_version(FileSystem& files, const std::string& data_dir) {
  const Result<StateText> text = kStoredFormat.load(files, data_dir);
  if (text.ok() || text.error().code == ErrorCode::kNotFound) return text.ok();
  return unsupported_if_unknown_version(text.error());
}

Status save_format_version(FileSystem& files, const std::string& data_dir) {
  return kStoredFormat.save(files, data_dir, "");
}

Status refuse_later_format(FileSystem& files, const std::string& data_dir) {
  const Status loaded = load_format_version(files, data_dir).status();
  return !loaded.ok() && is_unknown_version(loaded.error()) ? loaded : Status{};
}

}  // namespace oncelog
