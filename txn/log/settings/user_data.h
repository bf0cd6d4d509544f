// The setting that holds a program's own bytes.
//
// It belongs to one log, whereas the others describe a topic. So it has no origin, adds no revision
// and is not inherited. Only the log's `SettingsWriter` holds it: the options in force lack it, so
// that neither their frequent copies nor a bucket's manifest contain the bytes.
#pragma once

#include <cstddef>

namespace oncelog {

inline constexpr const char* kUserDataSetting = "user.data";
inline constexpr std::size_t kUserDataBytesMax = 4096;

}  // namespace oncelog
