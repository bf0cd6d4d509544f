// Looks up variables, within the limits that the parameters of their provider set.
#include "tools/broker/commands/config_providers.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "tools/broker/tls/java_pattern.h"
#include "tools/broker/topics/topic_config.h"
#include "tools/common/io_files.h"
#include "tools/common/text.h"

namespace oncelog::tools {

namespace {

Error unresolved(std::string why) {
  return make_error(ErrorCode::kInvalidArgument, std::move(why));
}

Result<std::string> environment_value(const std::string& key, const std::string& allowed) {
  if (!allowed.empty()) {
    ONCELOG_TRY_ASSIGN(const auto pattern, broker::JavaPattern::compile(
                                               std::wstring(allowed.begin(), allowed.end()), L""));
    ONCELOG_TRY_ASSIGN(const auto match, pattern.replace(std::wstring(key.begin(), key.end())));
    if (!match) return unresolved("the provider's allowlist.pattern excludes it");
  }
  const char* const value = ::secure_getenv(key.c_str());
  if (value == nullptr) return unresolved("the environment has no such variable");
  return std::string(value);
}

Result<std::string> read_allowed_file(const std::filesystem::path& path,
                                      const std::string& allowed) {
  std::error_code error;
  const auto contains_file = [&](const std::string& root) {
    const std::filesystem::path relative = std::filesystem::relative(path, root, error);
    return !relative.empty() && *relative.begin() != "..";
  };
  if (!allowed.empty() && std::ranges::none_of(broker::split_list(allowed), contains_file))
    return unresolved("the provider's allowed.paths excludes it");
  if (!std::filesystem::is_regular_file(path, error))
    return unresolved(
        text("{}: {}", path.string(), error ? error.message() : "not a regular file"));
  return read_text_file(path.string());
}

/// `reference` is KEY or PATH:KEY.
Result<std::string> provided_value(const std::string& provider, const std::string& reference,
                                   const Properties& settings) {
  const auto parameter = [&](const char* name) {
    return value_of(settings, text("config.providers.{}.{}", provider, name));
  };
  const auto is_class = [given = parameter("class")](const char* kind) {
    return given == text("org.apache.kafka.common.config.provider.{}ConfigProvider", kind);
  };
  const std::string prefix = text("config.providers.{}.", provider);
  const std::string limit = parameter("class").ends_with("EnvVarConfigProvider")
                                ? "param.allowlist.pattern"
                                : "param.allowed.paths";
  for (const auto& [name, value] : settings) {
    if (name.starts_with(prefix) && name != prefix + "class" && name != prefix + limit)
      return unresolved(text("{} is unknown; the provider takes only class and {}", name, limit));
  }
  const std::size_t colon = reference.find(':');
  const std::string path = reference.substr(0, colon == std::string::npos ? 0 : colon);
  const std::string key = reference.substr(colon + 1);
  if (is_class("EnvVar") || parameter("class") == "io.strimzi.kafka.EnvVarConfigProvider") {
    if (!path.empty()) return unresolved("an environment variable has no path");
    return environment_value(key, parameter("param.allowlist.pattern"));
  }
  if (!is_class("File") && !is_class("Directory"))
    return unresolved(
        text("config.providers.{}.class must be Kafka's EnvVarConfigProvider, FileConfigProvider "
             "or DirectoryConfigProvider",
             provider));
  if (path.empty()) return unresolved("expected ${PROVIDER:PATH:KEY}");
  if (is_class("Directory"))
    return read_allowed_file(path + '/' + key, parameter("param.allowed.paths"));
  ONCELOG_TRY_ASSIGN(const std::string contents,
                     read_allowed_file(path, parameter("param.allowed.paths")));
  ONCELOG_TRY_ASSIGN(const PropertiesFile file, parse_properties(contents));
  if (!file.values.contains(key)) return unresolved("the file has no such key");
  return file.values.at(key);
}

}  // namespace

Result<std::string> resolve_variables(const std::string& value, const Properties& settings,
                                      bool allows_braces) {
  const std::vector<std::string> providers =
      broker::split_list(value_of(settings, "config.providers"));
  std::string out;
  for (std::size_t next = 0;;) {
    const std::size_t begin = value.find("${", next);
    const std::size_t end = value.find('}', begin);
    if (end == std::string::npos) return out + value.substr(next);
    out += value.substr(next, begin - next);
    next = end + 1;
    const std::string variable = value.substr(begin + 2, end - begin - 2);
    const std::size_t colon = variable.find(':');
    if (colon == std::string::npos && allows_braces) {
      out += text("${{{}}}", variable);
      continue;
    }
    if (colon == std::string::npos || std::ranges::count(providers, variable.substr(0, colon)) == 0)
      return unresolved(
          "cannot resolve a ${...} variable: it must start with one of config.providers and a "
          "colon");
    const Result<std::string> found =
        provided_value(variable.substr(0, colon), variable.substr(colon + 1), settings);
    if (!found.ok())
      return unresolved(text("cannot resolve ${{{}}}: {}", variable, found.error().message));
    out += *found;
  }
}

}  // namespace oncelog::tools
