// Converts a record that was read to strings, and to a record to write.
#include "oncelog/record_batch.h"

namespace oncelog {
namespace {

std::optional<std::string_view> nullable_string(const OptionalBytes& bytes) {
  if (!bytes) return std::nullopt;
  return std::string_view(reinterpret_cast<const char*>(bytes->data()), bytes->size());
}

}  // namespace

std::string_view RecordHeaderView::value_string() const {
  return nullable_string(value).value_or("");
}

std::string_view RecordView::key_string() const {
  return nullable_string(key).value_or("");
}

std::string_view RecordView::value_string() const {
  return nullable_string(value).value_or("");
}

RecordInput RecordView::to_input() const {
  RecordInput input{timestamp, nullable_string(key), nullable_string(value)};
  input.headers.reserve(headers.size());
  for (const RecordHeaderView& header : headers)
    input.headers.push_back({header.key, nullable_string(header.value)});
  return input;
}

}  // namespace oncelog
