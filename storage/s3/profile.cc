// Parses Amazon's dialect of INI files, which nests settings by indentation.
#include "storage/s3/profile.h"

#include <string_view>

#include "storage/s3/s3_text.h"

namespace oncelog::s3 {
namespace {

using Section = std::map<std::string, Setting>;

/// A comment follows white space, because a secret can contain `#` or `;`.
std::string_view without_comment(std::string_view value) {
  for (const char* const mark : {" #", "\t#", " ;", "\t;"})
    value = value.substr(0, value.find(mark));
  return trimmed(value);
}

std::string_view without_quotes(std::string_view text) {
  const bool is_quoted =
      text.size() > 1 && text[0] == text.back() && (text[0] == '"' || text[0] == '\'');
  return is_quoted ? text.substr(1, text.size() - 2) : text;
}

/// Text that was copied from a web page can have no-break spaces.
std::string with_plain_spaces(std::string_view line) {
  constexpr std::string_view kNoBreakSpace = "\xC2\xA0";
  std::string plain;
  while (!line.empty()) {
    const bool is_space = line.starts_with(kNoBreakSpace);
    plain += is_space ? ' ' : line[0];
    line.remove_prefix(is_space ? kNoBreakSpace.size() : 1);
  }
  return plain;
}

/// Normalizes the spaces and quotes of a header such as `profile  "a b"`.
std::string section_name(std::string_view header) {
  const std::string kind(header.substr(0, header.find_first_of(" \t")));
  const std::string_view name = trimmed(header.substr(kind.size()));
  if (name.empty() || (kind != "profile" && kind != "services")) return std::string(header);
  return kind + ' ' + std::string(without_quotes(name));
}

class SectionParser {
 public:
  /// Returns whether the line is valid. `place` is its file and number.
  bool add_line(std::string_view raw, const std::string& place) {
    const std::string_view line = trimmed(raw);
    if (line.empty() || line[0] == '#' || line[0] == ';') return true;
    if (line[0] == '[') {
      section_ = &sections_[section_name(trimmed(line.substr(1, line.find(']') - 1)))];
      outer_key_.clear();
      return line.contains(']');
    }
    return section_ != nullptr && add_setting(line, raw.find_first_not_of(" \t"), place);
  }

  const Section* find(const std::string& name) const {
    return sections_.contains(name) ? &sections_.at(name) : nullptr;
  }

 private:
  /// Its value is kept whole, and can continue on indented lines.
  static constexpr std::string_view kCommandKey = "credential_process";

  bool add_setting(std::string_view line, std::size_t indent, const std::string& place) {
    const bool is_indented = !outer_key_.empty() && indent > outer_indent_;
    if (is_indented && outer_key_ == kCommandKey) {
      section_->at(outer_key_).value.append(1, ' ').append(line);
      return true;
    }
    const bool is_nested = is_indented && section_->at(outer_key_).value.empty();
    const std::size_t separator = line.find_first_of("=:");
    if (separator == std::string_view::npos) return is_indented && !is_nested;
    const std::string key = lower_case(trimmed(line.substr(0, separator)));
    if (!is_name(key, "_-.")) return is_indented && !is_nested;
    const std::string_view value = trimmed(line.substr(separator + 1));
    (*section_)[is_nested ? outer_key_ + '.' + key : key] = {
        std::string(key == kCommandKey ? value : without_quotes(without_comment(value))),
        key + " in " + place};
    if (!is_nested) {
      outer_key_ = key;
      outer_indent_ = indent;
    }
    return true;
  }

  std::map<std::string, Section> sections_;
  Section* section_ = nullptr;
  std::string outer_key_;  // the section's last key that is not nested
  std::size_t outer_indent_ = 0;
};

/// Continues after an invalid line, and returns the first.
Status parse_sections(std::string_view text, const std::string& path, SectionParser& parser) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF"))
    return make_error(ErrorCode::kInvalidArgument, path + " is in UTF-16; save it as UTF-8");
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  Status syntax;
  for (int number = 1; !text.empty(); ++number) {
    const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(line.size());
    if (text.starts_with('\r')) text.remove_prefix(1);
    if (text.starts_with('\n')) text.remove_prefix(1);
    const std::string place = path + ", line " + std::to_string(number);
    if (parser.add_line(with_plain_spaces(line), place) || !syntax.ok()) continue;
    syntax = make_error(ErrorCode::kInvalidArgument,
                        place + ": expected [SECTION], or NAME = VALUE in a section");
  }
  return syntax;
}

void add_services(const SectionParser& parser, ProfileFile& file) {
  const Setting name = file.find("services");
  if (name.value.empty()) return;
  if (const Section* const services = parser.find("services " + name.value)) {
    for (const auto& [key, setting] : *services)
      file.settings["services." + key] = setting;
  } else if (file.syntax.ok()) {
    file.syntax = make_error(ErrorCode::kInvalidArgument,
                             name.origin + " names a [services NAME] section that is missing");
  }
}

/// `header` is the name of the profile's section. The default profile can also be in [default].
ProfileFile load_profile_file(const std::string& path, const std::string& name,
                              const std::string& header) {
  ProfileFile file;
  file.description = "profile " + name + " of " + path;
  const Result<std::string> text = read_small_file(path);
  if (!text.ok()) {
    file.absence = text.error().message;
    return file;
  }
  SectionParser parser;
  file.syntax = parse_sections(*text, path, parser);
  const std::string& usual_header = name == "default" ? name : header;
  const Section* section = parser.find(section_name(header));
  if (section == nullptr) section = parser.find(usual_header);
  if (section == nullptr) {
    file.absence = path + " has no section [" + usual_header + ']';
    return file;
  }
  file.settings = *section;
  add_services(parser, file);
  return file;
}

}  // namespace

Setting ProfileFile::find(const std::string& key) const {
  return settings.contains(key) ? settings.at(key) : Setting();
}

Setting Profile::find(const std::string& key) const {
  return (credentials.settings.contains(key) ? credentials : config).find(key);
}

ProfileLocation locate_profile(const Environment& environment) {
  const auto path_of = [&](const char* variable, const char* usual) {
    std::string path = environment(variable);
    if (path.empty()) path = usual;
    return path.starts_with("~/") ? environment("HOME") + path.substr(1) : path;
  };
  const std::string name = environment("AWS_PROFILE");
  return {name.empty() ? "default" : name,
          path_of("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials"),
          path_of("AWS_CONFIG_FILE", "~/.aws/config")};
}

Profile load_profile(const ProfileLocation& location) {
  return {load_profile_file(location.credentials_path, location.name, location.name),
          load_profile_file(location.config_path, location.name, "profile " + location.name)};
}

std::vector<std::string> profile_warnings(const Environment& environment) {
  if (!environment("AWS_ACCESS_KEY_ID").empty() ||
      !environment("AWS_WEB_IDENTITY_TOKEN_FILE").empty())
    return {};
  const Profile profile = load_profile(locate_profile(environment));
  const Setting key = profile.credentials.find("aws_access_key_id");
  const Setting role = profile.find("role_arn");
  if (key.value.empty() || role.value.empty()) return {};
  return {role.origin + " is ignored, because " + key.origin +
          " takes precedence; to assume the role, use a profile without keys"};
}

}  // namespace oncelog::s3
