// Encodes and compares fingerprints.
#include "txn/records/fingerprint.h"

#include <span>
#include <utility>

#include "storage/format/message.h"

namespace oncelog {

/// Compaction keeps the offset range of a batch. It changes the CRC only by removing records or
/// setting a delete horizon.
bool Fingerprint::Batch::matches(const BatchHeader& header) const {
  const bool is_compacted =
      header.record_count <= header.last_offset_delta || header.has_delete_horizon();
  return header.base_offset == base_offset && header.last_offset() == last_offset &&
         (header.crc == crc || is_compacted);
}

std::string encode_fingerprint(const Fingerprint& fingerprint) {
  MessageWriter out(MessageForm::kPlain);
  out.integer(fingerprint.batch.base_offset);
  out.integer(fingerprint.batch.last_offset);
  out.integer(fingerprint.batch.crc);
  out.string(fingerprint.topic_id);
  return std::move(out).take();
}

Fingerprint decode_fingerprint(const std::string& bytes) {
  MessageReader in(std::as_bytes(std::span(bytes)), MessageForm::kPlain);
  Fingerprint fingerprint;
  fingerprint.batch.base_offset = in.integer<Offset>();
  fingerprint.batch.last_offset = in.integer<Offset>();
  fingerprint.batch.crc = in.integer<std::uint32_t>();
  fingerprint.topic_id = in.string();
  return in.failed() ? Fingerprint{} : fingerprint;
}

}  // namespace oncelog
