// Writes the data directory that a restore plan describes.
#pragma once

#include <memory>
#include <string>

#include "oncelog/io.h"
#include "oncelog/object_store.h"

#include "tools/cli/remote/restore_plan.h"

namespace oncelog::tools::remote {

/// Accepts a directory that is missing or empty, or that holds an unfinished restore of this plan.
/// Errors: kAlreadyExists for any other, and those of the file system.
Status check_restore_target(FileSystem& files, const std::string& data_dir,
                            const RestorePlan& plan);

/// Fences the lost node in the bucket, and creates each log at the end of its manifest. After an
/// error or a crash, `oncelog serve` refuses the directory until a repeated call has succeeded.
/// REQUIRES: `check_restore_target` succeeded, and the plan has no refusals.
Status write_restored_directory(const std::shared_ptr<Io>& io, const std::string& data_dir,
                                const std::shared_ptr<ObjectStore>& bucket,
                                const RestorePlan& plan);

}  // namespace oncelog::tools::remote
