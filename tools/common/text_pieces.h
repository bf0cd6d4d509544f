// Collects input of unknown length.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace oncelog::tools {

/// A string that grows needs up to three times its size while it reallocates. This class collects
/// long text in pieces instead, and frees each one as it joins them.
class TextPieces {
 public:
  /// Appends to `target`, which is complete only after `join`. Uses its capacity first.
  explicit TextPieces(std::string& target) : last_(target) {}

  std::size_t size() const { return full_bytes_ + last_.size(); }

  void append(std::string_view more) {
    const std::size_t needed = last_.size() + more.size();
    if (needed > kPieceBytes && needed > last_.capacity()) {
      full_bytes_ += last_.size();
      full_.push_back(std::exchange(last_, {}));
      last_.reserve(kPieceBytes);
    }
    last_ += more;
  }

  void join() {
    if (full_.empty()) return;
    std::string whole;
    whole.reserve(size());
    for (std::string& piece : full_)
      whole += std::exchange(piece, {});
    whole += last_;
    last_ = std::move(whole);
    full_.clear();
    full_bytes_ = 0;
  }

 private:
  static constexpr std::size_t kPieceBytes = std::size_t{4} << 20;

  std::string& last_;
  std::vector<std::string> full_;
  std::size_t full_bytes_ = 0;
};

}  // namespace oncelog::tools
