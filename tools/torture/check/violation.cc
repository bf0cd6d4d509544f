// Names of the promises.
#include "tools/torture/check/violation.h"

#include <array>

namespace oncelog::torture {

std::string_view to_string(Invariant invariant) noexcept {
  constexpr std::array<std::string_view, kInvariants> kNames{"acknowledged_lost",
                                                             "hole",
                                                             "value_changed",
                                                             "came_back",
                                                             "read_lost",
                                                             "not_idempotent",
                                                             "snapshot_differs",
                                                             "damage_silent",
                                                             "watermark_back",
                                                             "broker_loses",
                                                             "broker_shows_aborted",
                                                             "sequence_twice",
                                                             "retry_moved",
                                                             "aborted_visible",
                                                             "lso_wrong",
                                                             "fenced_wrote",
                                                             "ack_after_error",
                                                             "ack_before_sync",
                                                             "index_wrong",
                                                             "does_not_open",
                                                             "leak",
                                                             "transaction_split",
                                                             "unexpected_error",
                                                             "backup_changed",
                                                             "wrong_directory"};
  static_assert(kNames.size() == static_cast<std::size_t>(Invariant::kWrongDirectory) + 1);
  return kNames.at(static_cast<std::size_t>(invariant));
}

}  // namespace oncelog::torture
