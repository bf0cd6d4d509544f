// An ObjectStore in an S3 bucket.
#pragma once

#include <memory>

#include "oncelog/object_store.h"
#include "oncelog/result.h"

#include "storage/s3/http_client.h"
#include "storage/s3/s3_address.h"

namespace oncelog::s3 {

/// Errors: those of `make_object_store`.
Result<std::shared_ptr<ObjectStore>> make_store(const Address& address,
                                                const Environment& environment,
                                                HttpOptions options = {});

}  // namespace oncelog::s3
