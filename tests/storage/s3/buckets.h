// Helpers that open buckets, and move strings in and out of them.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <span>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/object_store.h"

#include "storage/s3/s3_store.h"

namespace oncelog::test {

using Variables = std::map<std::string, std::string>;

inline s3::Environment environment_of(Variables variables) {
  variables.emplace("HOME", "/nonexistent");
  return
      [variables](const char* name) { return variables.contains(name) ? variables.at(name) : ""; };
}

inline Variables sample_credentials() {
  return {{"AWS_ACCESS_KEY_ID", "hidden-id"},
          {"AWS_SECRET_ACCESS_KEY", "hidden-secret"},
          {"AWS_SESSION_TOKEN", "hidden-token"}};
}

/// Ignores the environment of the process. Only a test of the stall timeout can reach it.
inline Result<std::shared_ptr<ObjectStore>> open_s3(
    const std::string& url, const std::string& endpoint,
    const Variables& variables = sample_credentials(), long stall_timeout_s = 600,
    const s3::RetryOptions& retries = {.attempts_max = 1}) {
  if (endpoint.empty()) return make_error(ErrorCode::kInvalidArgument, "tests need an endpoint");
  const s3::Environment environment = environment_of(variables);
  ONCELOG_TRY_ASSIGN(const auto address, s3::parse_address({url, endpoint}, environment));
  return s3::make_store(
      address, environment,
      {.connect_timeout_s = 600, .stall_timeout_s = stall_timeout_s, .retries = retries});
}

/// A source with chunks of an odd size. It borrows `text`.
inline ObjectSource chunks_of(const std::string& text) {
  static constexpr std::size_t kChunkBytes = 100'003;
  const std::span<const std::byte> bytes = std::as_bytes(std::span(text));
  ObjectSource source = ObjectSource::of(bytes);
  source.chunk = [bytes](std::size_t index) -> Result<std::span<const std::byte>> {
    const auto rest = bytes.subspan(std::min(index * kChunkBytes, bytes.size()));
    return rest.first(std::min(kChunkBytes, rest.size()));
  };
  return source;
}

inline std::string varied_text(std::size_t size) {
  std::string text(size, '\0');
  for (std::size_t i = 0; i < size; ++i)
    text[i] = static_cast<char>(i % 251);
  return text;
}

inline Status put_text(ObjectStore& store, const std::string& key, const std::string& text,
                       const PutCondition& condition = {}) {
  return store.put(key, chunks_of(text), condition, {});
}

inline Status ignore_bytes(std::span<const std::byte> /*bytes*/) {
  return {};
}

inline Result<std::string> get_text(ObjectStore& store, const std::string& key,
                                    const ObjectRange& range = {}) {
  std::string text;
  const auto append = [&](std::span<const std::byte> bytes) {
    text.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
    return Status();
  };
  ONCELOG_TRY(store.get(key, range, append, {}));
  return text;
}

inline PutCondition unchanged(ObjectStore& store, const std::string& key) {
  return {PutCondition::Kind::kVersion, store.get(key, {}, ignore_bytes, {}).value()};
}

/// Also checks that the message quotes no credential.
template <class Outcome>
::testing::AssertionResult fails_naming(ErrorCode code, const Outcome& outcome,
                                        const std::string& words) {
  if (outcome.ok()) return ::testing::AssertionFailure() << "expected an error with: " << words;
  const std::string message = to_string(outcome.error());
  if (outcome.error().code == code && message.contains(words) && !message.contains("hidden"))
    return ::testing::AssertionSuccess();
  return ::testing::AssertionFailure() << to_string(outcome.error().code) << ": " << message;
}

template <class Outcome>
::testing::AssertionResult is_outage(const Outcome& outcome, const std::string& words) {
  return fails_naming(ErrorCode::kRemoteUnavailable, outcome, words);
}

}  // namespace oncelog::test
