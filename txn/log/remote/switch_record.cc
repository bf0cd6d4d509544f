// A manifest lists each of these three settings only if it is true.
#include "txn/log/remote/switch_record.h"

namespace oncelog {
namespace {

constexpr const char* kEnableSetting = "remote.storage.enable";
constexpr const char* kCopyDisableSetting = "remote.log.copy.disable";
constexpr const char* kDeleteOnDisableSetting = "remote.log.delete.on.disable";

}  // namespace

Hold hold_of(const RemoteManifest& copy) {
  if (!copy.settings.contains(kDeleteOnDisableSetting)) return Hold::kNone;
  if (!copy.settings.contains(kEnableSetting)) return Hold::kOwn;
  return copy.settings.contains(kCopyDisableSetting) ? Hold::kRecorded : Hold::kNone;
}

void set_own_hold(RemoteManifest& copy) {
  copy.settings.erase(kEnableSetting);
  copy.settings[kDeleteOnDisableSetting] = "true";
}

bool is_switch_record(const RemoteManifest& manifest) {
  return hold_of(manifest) == Hold::kRecorded;
}

void make_switch_record(RemoteManifest& manifest) {
  for (const char* const name : {kEnableSetting, kCopyDisableSetting, kDeleteOnDisableSetting})
    manifest.settings[name] = "true";
}

}  // namespace oncelog
