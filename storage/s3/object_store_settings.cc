// Chooses the kind of bucket by its URL.
#include <string_view>

#include "oncelog/s3.h"

namespace oncelog {

Result<std::shared_ptr<ObjectStore>> make_object_store(const ObjectStoreSettings& settings) {
  constexpr std::string_view kFileScheme = "file://";
  if (settings.url.starts_with(kFileScheme))
    return make_file_object_store(settings.url.substr(kFileScheme.size()));
  return make_error(ErrorCode::kInvalidArgument, "remote.storage.url must begin with file://");
}

}  // namespace oncelog
