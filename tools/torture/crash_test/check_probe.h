// Tests the user's check on directories in which the workload's changes are lost or garbled.
//
// A check that cannot fail, such as `app check | tee log`, passes every crash state. Rejecting one
// directory is enough, because a sound check may test only durability, consistency or names.
// Entries that only the setup wrote are kept intact: no crash changes them, so a check that fails
// without them proves nothing.
//
// The first directory is the one that the setup left, with all lines and with some of their
// prefixes. The others are the workload's first and last state and a few small crash states, with
// the changed files filled with random bytes, emptied, lost together, and lost singly. There is no
// test if the workload ends with an empty directory and no sampled state has a new file with data.
// A check that hangs on them delays the report by its time limit.
#pragma once

#include <optional>

#include "tools/torture/crash_test/session.h"

namespace oncelog::crash_test {

/// Returns a gap if the check accepts every directory, or if one cannot be prepared. No run
/// counts as a crash state or a failure. REQUIRES: the session has a first workload.
std::optional<Gap> probe_check(Session& session);

}  // namespace oncelog::crash_test
