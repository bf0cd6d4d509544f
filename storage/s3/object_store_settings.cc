// Chooses the kind of bucket by its URL.
#include <string_view>

#include "oncelog/s3.h"

#include "storage/s3/profile.h"
#include "storage/s3/s3_address.h"
#include "storage/s3/s3_store.h"

namespace oncelog {

Result<std::shared_ptr<ObjectStore>> make_object_store(const ObjectStoreSettings& settings) {
  constexpr std::string_view kFileScheme = "file://";
  if (settings.url.starts_with("file:///")) {
    if (!settings.endpoint.empty()) {
      return make_error(ErrorCode::kInvalidArgument,
                        "remote.storage.endpoint needs an s3:// URL in remote.storage.url")
          .with_cause(Error::Cause::kBucketEndpoint);
    }
    if (!settings.credentials.empty() && settings.credentials != "default") {
      return make_error(ErrorCode::kInvalidArgument,
                        "remote.storage.credentials needs an s3:// URL in remote.storage.url")
          .with_cause(Error::Cause::kBucketCredentials);
    }
    return make_file_object_store(settings.url.substr(kFileScheme.size()));
  }
  const s3::Environment environment = s3::process_environment();
  ONCELOG_TRY_ASSIGN(const s3::Address address, s3::parse_address(settings, environment));
#ifdef ONCELOG_HAS_CURL
  return s3::make_store(address, environment);
#else
  return make_error(ErrorCode::kUnsupported,
                    "remote.storage.url is " + address.location() +
                        ", but oncelog was built without libcurl's headers (libcurl4-openssl-dev)");
#endif
}

std::vector<std::string> object_store_warnings(const ObjectStoreSettings& settings) {
  if (!settings.url.starts_with("s3://") || settings.credentials == "instance-role") return {};
  return s3::profile_warnings(s3::process_environment());
}

}  // namespace oncelog
