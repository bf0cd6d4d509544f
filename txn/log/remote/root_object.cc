// A write can succeed although it fails, and the reverse, so the next read decides.
#include "txn/log/remote/root_object.h"

#include <span>
#include <utility>

#include "storage/base/unknown_version.h"

namespace oncelog {

Result<RootObject::Contents> RootObject::read() const {
  const std::string key(format.name);
  std::string text;
  const ObjectSink append = [&](std::span<const std::byte> bytes) {
    if (std::ssize(text) <= format.bytes_max)
      text.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
    return Status();
  };
  counters.add(&RemoteCounts::gets);
  const Result<std::string> version = store.get(key, {}, append, stop);
  if (!version.ok()) {
    if (version.error().code == ErrorCode::kNotFound) return Contents();
    counters.add(&RemoteCounts::errors);
    return request_failure(store, key, version.error(), stop);
  }
  const Result<StateText> decoded = format.decode(text);
  if (!decoded.ok() && is_unknown_version(decoded.error()))
    return request_failure(store, key, unsupported_if_unknown_version(decoded.error()), stop);
  return Contents{*version, decoded.ok() ? std::optional(decoded->lines) : std::nullopt};
}

Status RootObject::write(const Contents& before, const std::string& lines) const {
  const std::string key(format.name);
  const std::string text = format.encode(lines);
  const auto kind =
      before.version.empty() ? PutCondition::Kind::kAbsent : PutCondition::Kind::kVersion;
  counters.add(&RemoteCounts::puts);
  Status written = store.put(key, ObjectSource::of(std::as_bytes(std::span(text))),
                             {kind, before.version}, stop);
  if (written.ok()) return written;
  return request_failure(store, key, written.error(), stop);
}

Result<RootObject::Contents> RootObject::replace(const Contents& before,
                                                 const std::string& lines) const {
  const Status written = write(before, lines);
  if (!written.ok() && written.error().code == ErrorCode::kBusy) return written.error();
  ONCELOG_TRY_ASSIGN(Contents after, read());
  if (!after.version.empty() && after.version != before.version) return after;
  counters.add(&RemoteCounts::errors);
  ONCELOG_TRY(written);
  return request_failure(
      store, std::string(format.name),
      make_error(ErrorCode::kIo, "the bucket acknowledged a write, but does not return it"), stop);
}

}  // namespace oncelog
