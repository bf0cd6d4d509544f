// Encodes and decodes meta.properties, a Java properties file with a few keys.
#include "index/checkpoint_text.h"
#include "index/text_files.h"
#include "storage/internal/java_properties.h"

namespace oncelog {
namespace {

std::string escaped(std::string_view value) {
  std::string out;
  for (std::size_t i = 0; i < value.size(); ++i) {
    const char c = value[i];
    if (c == '\n') {
      out += "\\n";
    } else if (c == '\r') {
      out += "\\r";
    } else if (c == '\t') {
      out += "\\t";
    } else if (c == '\f') {
      out += "\\f";
    } else {
      const bool special = std::string_view("\\=:#!").contains(c);
      if (special || (c == ' ' && i == 0)) out += '\\';
      out += c;
    }
  }
  return out;
}

}  // namespace

std::string encode_meta_properties(const MetaProperties& properties) {
  std::string out = "#\n# oncelog\n";
  const std::string_view node_key = properties.version == 0 ? "broker.id" : "node.id";
  if (properties.node_id.has_value()) {
    out += std::string(node_key) + '=' + std::to_string(*properties.node_id) + '\n';
  }
  if (properties.directory_id.has_value()) {
    out += "directory.id=" + escaped(*properties.directory_id) + '\n';
  }
  out += "version=" + std::to_string(properties.version) + '\n';
  if (properties.version == 1 || !properties.cluster_id.empty()) {
    out += "cluster.id=" + escaped(properties.cluster_id) + '\n';
  }
  return out;
}

Result<MetaProperties> decode_meta_properties(std::string_view text) {
  const auto damaged = [](const std::string& what) {
    return make_error(ErrorCode::kDamaged, what);
  };
  const Result<PropertiesFile> file = parse_java_properties(text);
  if (!file.ok()) return damaged(file.error().message);
  const auto& values = file->values;
  MetaProperties out;
  // The oldest brokers wrote no version.
  const auto version = values.find("version");
  const auto number =
      version == values.end() ? std::optional<int>(0) : parse_number<std::int32_t>(version->second);
  if (!number.has_value() || *number < 0 || *number > 1) return damaged("version is not 0 or 1");
  out.version = *number;
  if (const auto id = values.find("cluster.id"); id != values.end()) out.cluster_id = id->second;
  if (out.version == 1 && !values.contains("cluster.id")) return damaged("cluster.id is missing");
  const std::string node_key = out.version == 0 ? "broker.id" : "node.id";
  if (const auto node = values.find(node_key); node != values.end()) {
    out.node_id = parse_number<std::int32_t>(node->second);
    if (!out.node_id.has_value()) return damaged(node_key + " is not a number");
  } else if (out.version == 1) {
    return damaged("node.id is missing");
  }
  if (const auto id = values.find("directory.id"); id != values.end()) {
    out.directory_id = id->second;
  }
  return out;
}

}  // namespace oncelog
