// How a manifest shows that tiered storage is being turned off, and how a log remembers it. No I/O.
//
// Replicas learn of a changed setting at different times. One of them can be tiered again while its
// leader is still about to delete the objects, so a replica's own settings cannot show that it may
// delete a local segment. The settings in its local manifest (the *copy*) decide that:
//
//   Hold        The copy's settings have           Local retention resumes when the log reads
//   kNone       tiering on                         (it is running)
//   kRecorded   tiering on, remote.log.copy.       a manifest with tiering on, or an emptied one
//               disable and delete.on.disable
//   kOwn        tiering off, and delete.on.disable the same, but see below
//
// With kRecorded, the copy is the *switch record* that a leader wrote. Any manifest with tiering on
// that the log reads afterwards is a later one, so the switch was cancelled.
//
// With kOwn, the log has stopped its uploads without having read such a record. A manifest with
// tiering on may then be from before the switch. Comparing it with the copy would not show that,
// because a follower's copy can be many writes behind. So the log notes the first manifest that it
// reads when it is tiered again, and waits for the next write. A leader makes that write at once,
// and repeats it for a follower that has read too late (`TieringConsent::awaited_serial`).
//
// For example, tiering is turned off and on again before a follower has read the record:
//
//   Manifest       Leader              Follower
//   7, tiering on                      learns of the switch, and stores kOwn
//   8, the record  writes it           does not read it
//   9, tiering on  cancels the switch  is tiered again, and reads 9. That could be from before the
//                                      switch, so it keeps the hold, and reports 9
//   10             writes once more    reads 10, and resumes local retention
//
// The record still lists the remaining segments, and only objects below its start expire.
// tools/broker/replication/tiering_exit.h has the whole protocol.
#pragma once

#include <cstdint>

#include "oncelog/remote.h"

namespace oncelog {

enum class Hold : std::uint8_t { kNone, kRecorded, kOwn };

Hold hold_of(const RemoteManifest& copy);
void set_own_hold(RemoteManifest& copy);

bool is_switch_record(const RemoteManifest& manifest);
void make_switch_record(RemoteManifest& manifest);

}  // namespace oncelog
