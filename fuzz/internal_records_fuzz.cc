// Keys and values of the internal logs from arbitrary bytes: what decodes is encoded and must
// decode to the same.
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "fuzz/require.h"
#include "txn/records/consumer_group_records.h"
#include "txn/records/fingerprint.h"
#include "txn/records/group_records.h"
#include "txn/records/offset_records.h"
#include "txn/records/txn_log_records.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);

namespace {

using Bytes = std::span<const std::byte>;

template <class Decode, class Encode>
void check(Bytes bytes, Decode decode, Encode encode) {
  const auto value = decode(bytes);
  if (!value.ok()) return;
  const std::string again = encode(*value);
  const auto same = decode(std::as_bytes(std::span(again.data(), again.size())));
  oncelog::require(same.ok() && *same == *value);
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes bytes = std::as_bytes(std::span(data, size));
  check(bytes, oncelog::decode_txn_log_key, oncelog::encode_txn_log_key);
  check(bytes, oncelog::decode_txn_log_value, oncelog::encode_txn_log_value);
  check(bytes, oncelog::decode_offset_log_key, oncelog::encode_offset_log_key);
  check(bytes, oncelog::decode_offset_log_value, oncelog::encode_offset_log_value);
  check(
      bytes, [](Bytes value) { return oncelog::decode_group_value("g", value); },
      oncelog::encode_group_value);
  if (const auto key = oncelog::decode_group_record_key(bytes))
    oncelog::require(oncelog::encode_group_record_key(*key).size() == size);
  const std::string fingerprint =
      oncelog::encode_fingerprint(oncelog::decode_fingerprint({data, data + size}));
  oncelog::require(oncelog::encode_fingerprint(oncelog::decode_fingerprint(fingerprint)) ==
                   fingerprint);
  if (size > 0)
    static_cast<void>(oncelog::decode_group_record_value(
        static_cast<oncelog::GroupRecordType>(data[0]), bytes.subspan(1)));
  return 0;
}
