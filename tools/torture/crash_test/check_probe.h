// Tests the user's check on directories that are certainly wrong.
//
// A check that cannot fail, such as `app check | tee log`, passes every crash state. It is given
// all lines of the first workload with an empty directory, and then with that workload's files full
// of random bytes. Rejecting one is enough: a check of consistency alone accepts the first, and a
// check of names alone the second.
#pragma once

#include <optional>

#include "tools/torture/crash_test/session.h"

namespace oncelog::crash_test {

/// Returns a gap if the check accepts both directories, or if they cannot be prepared. Neither run
/// counts as a crash state or a failure. REQUIRES: the session has a first workload.
std::optional<Gap> probe_check(Session& session);

}  // namespace oncelog::crash_test
