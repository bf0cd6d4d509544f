// Streaming output in three forms.
#include "tools/common/document.h"

#include "storage/base/message_text.h"

namespace oncelog::tools {
namespace {

std::string plain_value(const Json& value) {
  if (value.is_string()) return escape_controls(value.as_string());
  return value.is_null() ? "-" : escape_controls(to_text(value));
}

}  // namespace

void FieldWriter::begin_member(std::string_view name) {
  const std::size_t size = out_.size();
  out_.resize_and_overwrite(size + name.size() + sizeof(R"(,"":)"), [&](char* data, std::size_t) {
    char* to = data + size;
    if (follows_member_) *to++ = is_json_ ? ',' : ' ';
    if (is_json_) *to++ = '"';
    to += name.copy(to, name.size());
    if (is_json_) *to++ = '"';
    *to++ = is_json_ ? ':' : '=';
    return static_cast<std::size_t>(to - data);
  });
  follows_member_ = true;
}

void FieldWriter::add(std::string_view name, const Json& value) {
  begin_member(name);
  if (is_json_ || value.is_integer()) {
    append_text(value, out_);
  } else {
    out_ += plain_value(value);
  }
}

void FieldWriter::add_integer(std::string_view name, std::int64_t value) {
  begin_member(name);
  append_integer(value, out_);
}

void FieldWriter::add_string(std::string_view name, std::string_view value) {
  begin_member(name);
  if (is_json_) {
    append_quoted(value, out_);
  } else {
    out_ += escape_controls(value);
  }
}

void FieldWriter::add_json_text(std::string_view name, std::string_view json) {
  begin_member(name);
  if (is_json_) {
    out_ += json;
  } else {
    out_ += escape_controls(json);
  }
}

void FieldWriter::add_all(const Json& object) {
  for (const auto& [name, value] : object.members())
    add(name, value);
}

std::string plain_text(const Json& object) {
  std::string out;
  FieldWriter(OutputForm::kText, out).add_all(object);
  return out;
}

void DocumentWriter::write(const std::string& text) {
  std::fwrite(text.data(), 1, text.size(), out_);
}

void DocumentWriter::end_list() {
  if (in_list_ && form_ == OutputForm::kJson) write("]");
  in_list_ = false;
}

void DocumentWriter::member(std::string_view name, const Json& value) {
  end_list();
  std::string text;
  if (form_ == OutputForm::kText) {
    summary_ += std::string(name) + ": " + plain_value(value) + '\n';
    return;
  }
  if (form_ == OutputForm::kJson) text += any_member_ ? "," : "{";
  if (form_ == OutputForm::kJsonLines) text += ',';
  append_quoted(name, text);
  text += ':';
  append_text(value, text);
  any_member_ = true;
  if (form_ == OutputForm::kJson) {
    write(text);
  } else {
    summary_ += text;
  }
}

void DocumentWriter::begin_list(std::string_view name, std::string_view kind) {
  end_list();
  in_list_ = true;
  any_item_ = false;
  kind_ = kind;
  if (form_ != OutputForm::kJson) return;
  std::string text = any_member_ ? "," : "{";
  any_member_ = true;
  append_quoted(name, text);
  write(text + ":[");
}

FieldWriter DocumentWriter::begin_item(std::string_view kind) {
  item_.clear();
  switch (form_) {
    case OutputForm::kText:
      item_.append(kind).push_back(' ');
      break;
    case OutputForm::kJson:
      item_ += any_item_ ? ",{" : "{";
      break;
    case OutputForm::kJsonLines:
      item_.append(R"({"kind":")").append(kind).push_back('"');
      break;
  }
  return {form_, item_, form_ == OutputForm::kJsonLines};
}

void DocumentWriter::close_item() {
  if (form_ != OutputForm::kText) item_ += '}';
  if (form_ != OutputForm::kJson) item_ += '\n';
}

void DocumentWriter::format_item(const Json& value) {
  if (form_ == OutputForm::kJson) {  // only here can an item be something else than an object
    item_ = any_item_ ? "," : "";
    return append_text(value, item_);
  }
  begin_item(kind_).add_all(value);
  close_item();
}

bool DocumentWriter::write_item() {
  write(item_);
  any_item_ = true;
  return std::ferror(out_) == 0;
}

bool DocumentWriter::end_item() {
  close_item();
  return write_item();
}

void DocumentWriter::item_with_list(const Json& head, std::string_view name, std::size_t count,
                                    const std::function<Json(std::size_t)>& element) {
  Json frame = head;
  frame.set(name, Json::array());
  format_item(frame);
  const std::size_t list_end = item_.rfind(']');
  write(item_.substr(0, list_end));
  for (std::size_t i = 0; i < count; ++i) {
    if (i > 0) write(",");
    write(to_text(element(i)));
  }
  write(item_.substr(list_end));
  any_item_ = true;
}

bool DocumentWriter::item(const Json& value) {
  format_item(value);
  return write_item();
}

void DocumentWriter::finish() {
  end_list();
  switch (form_) {
    case OutputForm::kText:
      write(summary_);
      break;
    case OutputForm::kJson:
      write(any_member_ ? "}\n" : "{}\n");
      break;
    case OutputForm::kJsonLines:
      write("{\"kind\":\"summary\"" + summary_ + "}\n");
      break;
  }
}

}  // namespace oncelog::tools
