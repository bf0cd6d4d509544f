// Requests that name one thing many times.
#pragma once

#include <set>
#include <type_traits>
#include <vector>

namespace oncelog::tools::broker {

/// Keeps the first element with each key. Otherwise a short request could cause a huge response.
template <class T, class KeyOf>
void drop_repeated(std::vector<T>& asked, const KeyOf& key_of) {
  std::set<std::decay_t<decltype(key_of(asked.front()))>> seen;
  std::erase_if(asked, [&](const T& one) { return !seen.insert(key_of(one)).second; });
}
template <class T>
void drop_repeated(std::vector<T>& asked) {
  drop_repeated(asked, [](const T& one) { return one; });
}

/// The keys that occur more than once.
template <class T, class KeyOf>
auto repeated_keys(const std::vector<T>& asked, const KeyOf& key_of) {
  std::set<std::decay_t<decltype(key_of(asked.front()))>> seen;
  decltype(seen) repeated;
  for (const T& one : asked) {
    if (!seen.insert(key_of(one)).second) repeated.insert(key_of(one));
  }
  return repeated;
}

}  // namespace oncelog::tools::broker
