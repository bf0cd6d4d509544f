// FORMAT  docs/internals/file-formats.md#a-cluster-brokers-files.
#include "tools/common/metadata/member_file.h"

#include <optional>
#include <sstream>

#include "oncelog/state_file.h"

#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

constexpr StateFile kStoredMember{.name = kMemberFile,
                                  .remedy = "the broker rewrites it at startup",
                                  .reads_unchecked = true,
                                  .reads_leading_checksum = true};

}  // namespace

Result<MemberFile> load_member_file(FileSystem& files, const std::string& data_dir) {
  ONCELOG_TRY_ASSIGN(const StateText stored, kStoredMember.load(files, data_dir));
  const auto invalid = [&] {
    return kStoredMember.invalid(stored.lines.empty() ? "it was missing or empty" : "invalid line")
        .at(kStoredMember.path_in(data_dir));
  };
  // Version 0.1.3 wrote only the incarnations.
  std::istringstream words(stored.lines);
  MemberFile file;
  if (stored.is_checked && !(words >> file.broker_epoch)) return invalid();
  for (std::string word; words >> word;) {
    const std::optional<TopicId> id = parse_topic_id(word);
    if (!id) return invalid();
    file.incarnations.push_back(*id);
  }
  if (!stored.is_checked && file.incarnations.empty()) return invalid();
  return file;
}

Status save_member_file(FileSystem& files, const std::string& data_dir,
                        const MemberFile& contents) {
  std::string lines = text("{}\n", contents.broker_epoch);
  for (const TopicId& id : contents.incarnations)
    lines += format_topic_id(id) + '\n';
  return kStoredMember.save(files, data_dir, lines);
}

}  // namespace oncelog::tools
