// Copy-on-write clones of files (reflinks).
#pragma once

#include "oncelog/file_system.h"

namespace oncelog {

/// Makes the empty file `target` share the blocks of `source`. Later writes to either file do not
/// affect the other. Returns false if the file system cannot do it; the caller then copies.
bool clone_file(File& source, File& target);

}  // namespace oncelog
