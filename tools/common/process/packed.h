// Serializes values as they are laid out in memory, for another process of the same program.
//
// It handles trivially copyable types, strings, vectors, optionals, variants, Error and Result.
// Any other struct lists its members:
//
//   static auto fields(auto& self) { return std::tie(self.name, self.values); }
#pragma once

#include <cstddef>
#include <cstring>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "oncelog/result.h"

#include "storage/base/assert.h"

namespace oncelog::tools {

class PackWriter {
 public:
  template <class T>
  void put(const T& value) {
    if constexpr (std::is_trivially_copyable_v<T>) {
      const auto raw = std::as_bytes(std::span(&value, 1));
      bytes_.insert(bytes_.end(), raw.begin(), raw.end());
    } else {
      std::apply([this](const auto&... field) { (this->put(field), ...); }, T::fields(value));
    }
  }
  void put(const std::string& text) { put_range(text); }
  template <class T>
  void put(const std::vector<T>& values) {
    put_range(values);
  }
  template <class T>
  void put(const std::optional<T>& value) {
    put(value.has_value());
    if (value) put(*value);
  }
  template <class... T>
  void put(const std::variant<T...>& value) {
    put(value.index());
    std::visit([this](const auto& alternative) { this->put(alternative); }, value);
  }
  void put(const Error& error) {
    put(error.code);
    put(error.message);
    put(error.sys_errno);
    put(error.path);
    put(error.position);
    put(error.offset);
  }
  template <class T>
  void put(const Result<T>& result) {
    put(result.ok());
    if (result.ok()) return put(*result);
    put(result.error());
  }

  std::vector<std::byte> take() { return std::exchange(bytes_, {}); }

 private:
  template <class Range>
  void put_range(const Range& values) {
    put(values.size());
    for (const auto& value : values)
      put(value);
  }

  std::vector<std::byte> bytes_;
};

/// REQUIRES: the values are read with the types and in the order in which they were written.
class PackReader {
 public:
  explicit PackReader(std::span<const std::byte> bytes) : bytes_(bytes) {}

  template <class T>
  void get(T& value) {
    if constexpr (std::is_trivially_copyable_v<T>) {
      ONCELOG_ASSERT(bytes_.size() >= sizeof value);
      std::memcpy(&value, bytes_.data(), sizeof value);
      bytes_ = bytes_.subspan(sizeof value);
    } else {
      std::apply([this](auto&... field) { (this->get(field), ...); }, T::fields(value));
    }
  }
  void get(std::string& text) { get_range(text); }
  template <class T>
  void get(std::vector<T>& values) {
    get_range(values);
  }
  template <class T>
  void get(std::optional<T>& value) {
    value.reset();
    if (next<bool>()) value = next<T>();
  }
  template <class... T>
  void get(std::variant<T...>& value) {
    auto index = next<std::size_t>();
    ((index-- == 0 ? void(value = next<T>()) : void()), ...);
  }
  void get(Error& error) {
    get(error.code);
    get(error.message);
    get(error.sys_errno);
    get(error.path);
    get(error.position);
    get(error.offset);
  }
  template <class T>
  void get(Result<T>& result) {
    result = next<bool>() ? Result<T>(next<T>()) : Result<T>(next<Error>());
  }

 private:
  template <class T>
  T next() {
    T value{};
    get(value);
    return value;
  }
  template <class Range>
  void get_range(Range& values) {
    values.resize(next<std::size_t>());
    for (auto& value : values)
      get(value);
  }

  std::span<const std::byte> bytes_;
};

}  // namespace oncelog::tools
