// One line of a program: a call and its arguments, as in `Consumer.seek partition=a-1 offset=3`.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <type_traits>
#include <vector>

#include <oncelog/types.h>

namespace oncelog::driver {

using Config = std::map<std::string, std::string>;

// All parsing throws std::logic_error for invalid text.

/// A number, `true`, `false`, or an enumerator with its value, such as `kLatest:1`.
std::int64_t parse_integer(const std::string& text);
/// `ab*3` stands for `ababab`.
void parse(const std::string& text, std::string& value);
void parse(const std::string& text, double& value);
void parse(const std::string& text, TopicPartition& value);
std::vector<std::string> split(const std::string& text, char separator);

template <class T>
std::enable_if_t<std::is_integral_v<T> || std::is_enum_v<T>> parse(const std::string& text,
                                                                   T& value) {
  value = static_cast<T>(parse_integer(text));
}

template <class T>
void parse(const std::string& text, std::optional<T>& value) {
  value.reset();
  if (text != "null") parse(text, value.emplace());
}

template <class T>
void parse(const std::string& text, std::vector<T>& values) {
  values.clear();
  for (const std::string& part : split(text, ','))
    parse(part, values.emplace_back());
}

class Step {
 public:
  explicit Step(const std::string& line);

  const std::string& call() const { return call_; }
  /// Keeps `value` if the step lacks the argument.
  template <class T>
  void read(const std::string& name, T& value) {
    if (const std::string* found = find(name)) parse(*found, value);
  }
  /// Adds the arguments of the form `name.KEY=VALUE`.
  void read(const std::string& name, Config& config);
  template <class T>
  T get(const std::string& name, T value = {}) {
    read(name, value);
    return value;
  }
  std::string text(const std::string& name, const std::string& otherwise = "");
  bool flag(const std::string& name);
  TopicPartition partition();
  /// Throws if the call has ignored an argument, so that no option is drawn in vain.
  void check_all_read() const;

 private:
  const std::string* find(const std::string& name);

  std::string call_;
  Config arguments_;
  std::set<std::string> unread_;
};

}  // namespace oncelog::driver
