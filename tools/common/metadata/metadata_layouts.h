// The fields of each metadata record type, as of Kafka 4.4.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "tools/common/metadata/metadata_record.h"

namespace oncelog::tools {

enum class FieldKind : std::uint8_t {
  kBool,
  kInt8,
  kInt16,
  kUint16,
  kInt32,
  kInt64,
  kFloat64,
  kString,
  kSecret,  ///< bytes that are never printed
  kUuid,
  kInt32s,
  kStrings,
  kUuids,
  kStructs,
};

struct FieldLayout {
  std::string_view name;
  FieldKind kind = FieldKind::kInt32;
  std::optional<std::uint32_t> tag = {};
  std::uint32_t version_min = 0;
  std::vector<FieldLayout> members = {};  ///< of each element of a kStructs
};

struct RecordLayout {
  MetadataType type = {};
  std::string_view name;
  std::uint32_t version_max = 0;
  std::vector<FieldLayout> fields = {};
  /// Tools that read a data directory depend on the record, so none may skip a newer version.
  bool describes_logs = false;
};

/// Null for an unknown type.
const RecordLayout* find_record_layout(MetadataType type);

}  // namespace oncelog::tools
