// The syntax of SCRAM's messages (RFC 5802, section 7).
//
// A parser returns nothing for a malformed message. Its views borrow the message.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace oncelog::tools::broker {

struct ScramClientFirst {
  std::string authorization_id;  ///< may be empty
  std::string user;
  std::string_view nonce;
  bool uses_token = false;  ///< the extension tokenauth=true: `user` is a delegation token's id
  std::string_view header;  ///< the GS2 header, which precedes `bare`
  std::string_view bare;    ///< the part that the proof covers
};
/// A demand for channel binding (the GS2 flag "p") counts as malformed. Names must be ASCII.
std::optional<ScramClientFirst> parse_client_first(std::string_view message);

struct ScramServerFirst {
  std::string_view nonce;
  std::string salt;
  std::int32_t iterations = 0;
};
std::optional<ScramServerFirst> parse_server_first(std::string_view message);

struct ScramClientFinal {
  std::string binding;  ///< must repeat the GS2 header
  std::string_view nonce;
  std::string proof;
  std::string_view without_proof;  ///< the part that the proof covers
};
std::optional<ScramClientFinal> parse_client_final(std::string_view message);

/// The server's signature. Nothing also for an error message ("e=").
std::optional<std::string> parse_server_final(std::string_view message);

/// Replaces '=' and ',' with "=3D" and "=2C".
std::string escape_scram_name(std::string_view name);
std::string encode_scram_base64(std::string_view bytes);

}  // namespace oncelog::tools::broker
