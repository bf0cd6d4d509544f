// Exclusive file locks that belong to the process that took them.
//
// An open file description (OFD) lock conflicts with Kafka's POSIX lock and with other descriptors
// of this process, and closing another descriptor does not release it. But `fork` shares it, so a
// fork handler replaces the child's copy of every locked descriptor.
//
// THREADS  any thread.
#pragma once

namespace oncelog {

/// Locks the whole file. Returns 0 or an errno, which is EACCES if the lock is held elsewhere. In a
/// forked child, `descriptor` becomes a duplicate of `placeholder`.
/// REQUIRES: after success, both stay open until `unlock_descriptor`.
int lock_descriptor(int descriptor, int placeholder);
/// Does nothing unless this process locked the descriptor.
void unlock_descriptor(int descriptor);

}  // namespace oncelog
