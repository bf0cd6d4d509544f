// Loads a partition's text files.
#include "recovery/analysis/text_file_load.h"

#include <algorithm>

#include "storage/segment/derived_file.h"

namespace oncelog {
namespace {

constexpr std::int64_t kTextFileBytesMax = 16 << 20;

std::string text_of(const std::vector<std::byte>& bytes) {
  std::string text(bytes.size(), '\0');
  std::transform(bytes.begin(), bytes.end(), text.begin(),
                 [](std::byte b) { return static_cast<char>(std::to_integer<unsigned char>(b)); });
  return text;
}

}  // namespace

Result<std::optional<std::string>> load_partition_text(FileSystem& files, RecoveryPlan& plan,
                                                       std::string_view name) {
  const auto bytes = read_whole_file(files, plan.path_of(std::string(name)), kTextFileBytesMax);
  if (bytes.ok()) return std::optional(text_of(*bytes));
  if (bytes.error().code == ErrorCode::kNotFound) return std::optional<std::string>();
  const std::vector<std::string>& foreign = plan.names.foreign;
  const bool regular = std::find(foreign.begin(), foreign.end(), name) == foreign.end();
  if (regular && bytes.error().code != ErrorCode::kDamaged) return bytes.error();
  note_invalid_text(plan, name, bytes.error());
  return std::optional<std::string>();
}

void note_invalid_text(RecoveryPlan& plan, std::string_view name, Error error) {
  error.path.clear();
  plan.small_file_faults.push_back({std::string(name), to_string(error), plan.report.notes.size()});
  plan.report.notes.push_back(std::string(name) + ": " + to_string(error));
}

}  // namespace oncelog
