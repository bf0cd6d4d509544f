// Matches paths with log.dirs.
#include "tools/broker/settings/directory_settings.h"

#include <filesystem>

#include "tools/broker/topics/topic_config.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

const std::string* find_data_dir(const std::vector<std::string>& data_dirs,
                                 const std::string& path) {
  for (const std::string& data_dir : data_dirs) {
    std::error_code error;
    if (data_dir == path || std::filesystem::absolute(data_dir, error) == path) return &data_dir;
  }
  return nullptr;
}

std::vector<std::string> uncordoned_directories(const std::vector<std::string>& data_dirs,
                                                const std::string& cordoned) {
  if (cordoned == "*") return {};
  std::vector<std::string> left = data_dirs;
  for (const std::string& path : split_list(cordoned)) {
    if (const std::string* const data_dir = find_data_dir(data_dirs, path))
      std::erase(left, *data_dir);
  }
  return left;
}

Status check_cordoned_directories(const std::vector<std::string>& data_dirs,
                                  const std::string& cordoned) {
  if (!cordoned.empty() && uncordoned_directories(data_dirs, cordoned).empty())
    return make_error(ErrorCode::kInvalidArgument,
                      "cordoned.log.dirs must leave one directory, because the controller would "
                      "still assign replicas to this broker");
  for (const std::string& path : split_list(cordoned)) {
    if (find_data_dir(data_dirs, path) == nullptr)
      return make_error(ErrorCode::kInvalidArgument,
                        text("cordoned.log.dirs has \"{}\", which is not in log.dirs", path));
  }
  return {};
}

}  // namespace oncelog::tools::broker
