// A client for Amazon S3 and compatible servers. It is the separate library oncelog::s3.
#pragma once

#include <memory>
#include <string>

#include "oncelog/object_store.h"
#include "oncelog/result.h"

namespace oncelog {

struct ObjectStoreSettings {
  std::string url;            ///< remote.storage.url: s3://BUCKET/PREFIX or file:///DIRECTORY
  std::string endpoint = {};  ///< remote.storage.endpoint; empty: Amazon's for the region
  std::string region = {};    ///< remote.storage.region
};

/// Returns the bucket that the settings name, without contacting it.
///
/// Errors:
/// - kInvalidArgument: a setting is malformed; the message names it.
Result<std::shared_ptr<ObjectStore>> make_object_store(const ObjectStoreSettings& settings);

}  // namespace oncelog
