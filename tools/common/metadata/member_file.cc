// FORMAT  docs/internals/file-formats.md#a-members-files.
#include "tools/common/metadata/member_file.h"

#include <optional>
#include <sstream>

#include "tools/common/metadata/checked_text.h"
#include "tools/common/metadata/topic_file.h"
#include "tools/common/text.h"

namespace oncelog::tools {

Result<MemberFile> load_member_file(FileSystem& files, const std::string& data_dir) {
  const std::string path = text("{}/{}", data_dir, kMemberFile);
  ONCELOG_TRY_ASSIGN(const std::string contents, read_text(files, path));
  const auto invalid = [&] {
    return make_error(ErrorCode::kDamaged, contents.empty() ? "the file was missing or empty"
                                                            : "the checksum does not match")
        .at(path);
  };
  const std::optional<std::string> checked = checked_lines(contents);
  // Version 0.1.3 wrote only the incarnations.
  std::istringstream words(checked.value_or(contents));
  MemberFile file;
  if (checked && !(words >> file.broker_epoch)) return invalid();
  for (std::string word; words >> word;) {
    const std::optional<TopicId> id = parse_topic_id(word);
    if (!id) return invalid();
    file.incarnations.push_back(*id);
  }
  if (!checked && file.incarnations.empty()) return invalid();
  return file;
}

Status save_member_file(FileSystem& files, const std::string& data_dir,
                        const MemberFile& contents) {
  std::string lines = text("{}\n", contents.broker_epoch);
  for (const TopicId& id : contents.incarnations)
    lines += format_topic_id(id) + '\n';
  return replace_text(files, data_dir, kMemberFile, with_checksum(lines));
}

}  // namespace oncelog::tools
