// Parses a step.
#include "tests/previous/driver/step.h"

#include <algorithm>
#include <stdexcept>

namespace oncelog::driver {

std::int64_t parse_integer(const std::string& text) {
  if (text == "true") return 1;
  if (text == "false") return 0;
  return std::stoll(text.starts_with('k') ? split(text, ':').at(1) : text);
}

void parse(const std::string& text, std::string& value) {
  const std::size_t star = text.find('*');
  const std::int64_t count = star == std::string::npos ? 1 : parse_integer(text.substr(star + 1));
  value.clear();
  for (std::int64_t i = 0; i < count; ++i)
    value.append(text, 0, star);
}

void parse(const std::string& text, double& value) {
  value = std::stod(text);
}

void parse(const std::string& text, TopicPartition& value) {
  const std::vector<std::string> parts = split(text, '-');
  value = {parts.at(0), std::stoi(parts.at(1))};
}

std::vector<std::string> split(const std::string& text, char separator) {
  std::vector<std::string> parts;
  for (std::size_t begin = 0; begin < text.size();) {
    const std::size_t end = std::min(text.find(separator, begin), text.size());
    parts.push_back(text.substr(begin, end - begin));
    begin = end + 1;
  }
  return parts;
}

Step::Step(const std::string& line) {
  const std::vector<std::string> words = split(line, ' ');
  call_ = words.at(0);
  for (std::size_t i = 1; i < words.size(); ++i) {
    const std::size_t equals = words[i].find('=');
    if (equals == std::string::npos) throw std::invalid_argument(words[i] + " has no value");
    const std::string name = words[i].substr(0, equals);
    arguments_[name] = words[i].substr(equals + 1);
    unread_.insert(name);
  }
}

void Step::read(const std::string& name, Config& config) {
  const std::string prefix = name + '.';
  for (const auto& [key, value] : arguments_) {
    if (!key.starts_with(prefix)) continue;
    config[key.substr(prefix.size())] = value;
    unread_.erase(key);
  }
}

std::string Step::text(const std::string& name, const std::string& otherwise) {
  return get(name, otherwise);
}

bool Step::flag(const std::string& name) {
  return get(name, false);
}

TopicPartition Step::partition() {
  return get("partition", TopicPartition{"a", 0});
}

void Step::check_all_read() const {
  if (!unread_.empty()) throw std::invalid_argument("unknown argument " + *unread_.begin());
}

const std::string* Step::find(const std::string& name) {
  const auto found = arguments_.find(name);
  if (found == arguments_.end()) return nullptr;
  unread_.erase(name);
  return &found->second;
}

}  // namespace oncelog::driver
