// Prints a report that may be larger than memory: as one JSON document, as JSON lines, or as text.
#pragma once

#include <cstdint>
#include <cstdio>
#include <functional>
#include <string>
#include <string_view>

#include "tools/common/json.h"

namespace oncelog::tools {

enum class OutputForm { kText, kJson, kJsonLines };

/// Appends the members of an object to a string, as JSON or as "name=value" for people.
///
/// LIFETIME  borrows `out`.
/// REQUIRES  no name needs escaping.
class FieldWriter {
 public:
  /// With `follows_member`, the first member gets a separator too.
  FieldWriter(OutputForm form, std::string& out, bool follows_member = false)
      : is_json_(form != OutputForm::kText), follows_member_(follows_member), out_(out) {}

  void add(std::string_view name, const Json& value);
  /// These equal `add`, without the cost of building a Json.
  void add_integer(std::string_view name, std::int64_t value);
  void add_string(std::string_view name, std::string_view value);
  /// REQUIRES: `json` is the text of an array or object.
  void add_json_text(std::string_view name, std::string_view json);
  /// Adds each member of `object`.
  void add_all(const Json& object);

 private:
  void begin_member(std::string_view name);

  bool is_json_;
  bool follows_member_;
  std::string& out_;
};

/// Items go out as they come; nothing is kept. In JSON lines an item is
/// {"kind": <list>, ...item}, and the members come in the last line, whose kind is "summary".
class DocumentWriter {
 public:
  DocumentWriter(OutputForm form, std::FILE* out) : form_(form), out_(out) {}
  DocumentWriter(const DocumentWriter&) = delete;
  DocumentWriter& operator=(const DocumentWriter&) = delete;
  ~DocumentWriter() = default;

  OutputForm form() const { return form_; }
  /// A single value.
  void member(std::string_view name, const Json& value);
  /// A list; its items follow until the next `member`, `begin_list` or `finish`. `kind` names an
  /// item in JSON lines and in text.
  void begin_list(std::string_view name, std::string_view kind);
  /// False once the output has failed: then there is no sense in more.
  bool item(const Json& value);
  /// The same for an object whose members are added one by one before `end_item`. `kind` replaces
  /// that of the list.
  FieldWriter begin_item(std::string_view kind);
  bool end_item();
  /// An item whose last member, `name`, is a list of `count` elements that are built one at a time.
  /// REQUIRES: `head` is an object.
  void item_with_list(const Json& head, std::string_view name, std::size_t count,
                      const std::function<Json(std::size_t)>& element);
  void finish();

 private:
  void format_item(const Json& value);
  void close_item();
  bool write_item();
  void end_list();
  void write(const std::string& text);

  OutputForm form_;
  std::FILE* out_;
  bool in_list_ = false;
  bool any_item_ = false;
  bool any_member_ = false;
  std::string kind_;
  std::string item_;     ///< the text of the current item; its memory is reused
  std::string summary_;  ///< kJsonLines, kText: the members, printed at the end
};

/// "key=value key=value ..." of an object's members, for people.
std::string plain_text(const Json& object);

}  // namespace oncelog::tools
