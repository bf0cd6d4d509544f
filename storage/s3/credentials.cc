// The three sources of credentials, in the order of AWS's own clients.
#include "storage/s3/credentials.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <span>
#include <string_view>
#include <utility>

#include "storage/base/errno_text.h"
#include "storage/base/thread_annotations.h"
#include "storage/io/unique_fd.h"
#include "storage/s3/s3_text.h"

namespace oncelog::s3 {
namespace {

constexpr std::size_t kFileBytesMax = 1 << 20;
constexpr std::time_t kRenewalMarginS = 300;
constexpr std::time_t kRenewalRetryS = 30;

Error no_credentials(const std::string& reason) {
  return make_error(ErrorCode::kRemoteUnavailable, "no credentials for the bucket: " + reason);
}

/// The values go into headers, so a line break must not pass.
bool is_well_formed(const Credentials& credentials) {
  const std::string all = credentials.key_id + credentials.secret + credentials.session_token;
  return !credentials.key_id.empty() && !credentials.secret.empty() &&
         std::none_of(all.begin(), all.end(), [](unsigned char c) { return c < ' '; });
}

std::string_view trimmed(std::string_view text) {
  constexpr std::string_view kSpace = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(kSpace), text.size()));
  return text.substr(0, text.find_last_not_of(kSpace) + 1);
}

Result<std::string> read_secret_file(const std::string& path, const std::string& description) {
  // O_NONBLOCK: a FIFO must not block a stop.
  const UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  std::string text;
  for (std::string part(4096, '\0'); file.valid();) {
    const ssize_t count = ::read(file.get(), part.data(), part.size());
    if (count == 0) return text;
    if (count < 0) break;
    text.append(part, 0, static_cast<std::size_t>(count));
    if (text.size() > kFileBytesMax) return no_credentials(description + " exceeds 1 MiB");
  }
  const std::string reason = errno_text(errno);
  return no_credentials(description + " cannot be read: " + reason);
}

class FixedCredentials final : public CredentialSource {
 public:
  explicit FixedCredentials(Credentials credentials) : credentials_(std::move(credentials)) {}
  Result<Credentials> current(const std::stop_token& /*stop*/) override { return credentials_; }
  std::string name() const override { return "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"; }

 private:
  const Credentials credentials_;
};

/// Reads the file for each request, so that a rotation takes effect at once.
class CredentialsFile final : public CredentialSource {
 public:
  CredentialsFile(std::string path, std::string profile)
      : path_(std::move(path)), profile_(std::move(profile)) {}

  Result<Credentials> current(const std::stop_token& /*stop*/) override {
    const std::string description =
        "AWS_ACCESS_KEY_ID and AWS_WEB_IDENTITY_TOKEN_FILE are not set, and " + path_;
    ONCELOG_TRY_ASSIGN(const std::string text, read_secret_file(path_, description));
    Credentials found;
    bool is_in_profile = false;
    for (std::string_view rest = text; !rest.empty();) {
      const std::size_t end = std::min(rest.find('\n'), rest.size() - 1) + 1;
      const std::string_view line = trimmed(rest.substr(0, end));
      rest.remove_prefix(end);
      if (line.starts_with('['))
        is_in_profile = trimmed(line.substr(1, line.find(']') - 1)) == profile_;
      const std::size_t equals = line.find('=');
      if (!is_in_profile || equals == std::string_view::npos) continue;
      const std::string_view key = trimmed(line.substr(0, equals));
      const std::string_view value = trimmed(line.substr(equals + 1));
      if (key == "aws_access_key_id") found.key_id = value;
      if (key == "aws_secret_access_key") found.secret = value;
      if (key == "aws_session_token") found.session_token = value;
    }
    if (is_well_formed(found)) return found;
    return no_credentials(name() + " lacks a valid aws_access_key_id or aws_secret_access_key");
  }

  std::string name() const override { return "profile " + profile_ + " of " + path_; }

 private:
  const std::string path_;
  const std::string profile_;
};

/// Exchanges a token for temporary credentials, and renews them before they expire.
class WebIdentity final : public CredentialSource {
 public:
  WebIdentity(const Environment& environment, std::string endpoint, HttpClient& http)
      : token_file_(environment("AWS_WEB_IDENTITY_TOKEN_FILE")),
        role_(environment("AWS_ROLE_ARN")),
        session_name_(environment("AWS_ROLE_SESSION_NAME")),
        endpoint_(std::move(endpoint)),
        http_(http) {}

  /// No thread waits for another's request, which its own `stop` could not interrupt.
  Result<Credentials> current(const std::stop_token& stop) override {
    {
      const MutexLock lock(mutex_);
      const std::time_t now = std::time(nullptr);
      if (now < std::min(renewal_, session_.expiry)) return session_.credentials;
      renewal_ = now + kRenewalRetryS;
    }
    const Result<Session> renewed = assume_role(stop);
    const MutexLock lock(mutex_);
    if (renewed.ok()) {
      session_ = *renewed;
      renewal_ = session_.expiry - kRenewalMarginS;
    } else if (std::time(nullptr) >= session_.expiry) {
      return renewed.error();
    }
    return session_.credentials;
  }

  std::string name() const override { return "the web identity of AWS_ROLE_ARN " + role_; }

 private:
  struct Session {
    Credentials credentials = {};
    std::time_t expiry = 0;
  };

  Result<Session> assume_role(const std::stop_token& stop) const {
    ONCELOG_TRY_ASSIGN(const std::string token,
                       read_secret_file(token_file_, "AWS_WEB_IDENTITY_TOKEN_FILE " + token_file_));
    const std::string form =
        "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=" + percent_encode(role_) +
        "&RoleSessionName=" + percent_encode(session_name_.empty() ? "oncelog" : session_name_) +
        "&WebIdentityToken=" + percent_encode(trimmed(token));
    const ObjectSource body = ObjectSource::of(std::as_bytes(std::span(form)));
    const HttpRequest request{.method = "POST",
                              .url = endpoint_ + '/',
                              .headers = {"Content-Type: application/x-www-form-urlencoded"},
                              .body = &body};
    const std::string peer = endpoint_ + " (AWS_ENDPOINT_URL_STS)";
    ONCELOG_TRY_ASSIGN(const HttpResponse response, http_.send(request, peer, stop));
    const std::string& xml = response.body;
    const Credentials credentials{xml_text(xml, "AccessKeyId"), xml_text(xml, "SecretAccessKey"),
                                  xml_text(xml, "SessionToken")};
    std::tm expiry{};
    if (response.ok() && is_well_formed(credentials) &&
        ::strptime(xml_text(xml, "Expiration").c_str(), "%Y-%m-%dT%H:%M:%S", &expiry) != nullptr)
      return Session{credentials, ::timegm(&expiry)};
    return no_credentials(peer + " returned none for " + name() + " and the token in " +
                          token_file_ + ": " + status_text(response.status, xml));
  }

  const std::string token_file_;
  const std::string role_;
  const std::string session_name_;
  const std::string endpoint_;
  HttpClient& http_;
  Mutex mutex_;
  Session session_ ONCELOG_GUARDED_BY(mutex_);
  std::time_t renewal_ ONCELOG_GUARDED_BY(mutex_) = 0;
};

}  // namespace

Result<std::unique_ptr<CredentialSource>> find_credentials(const Environment& environment,
                                                           const Address& address,
                                                           HttpClient& http) {
  using Source = std::unique_ptr<CredentialSource>;
  const Credentials fixed{environment("AWS_ACCESS_KEY_ID"), environment("AWS_SECRET_ACCESS_KEY"),
                          environment("AWS_SESSION_TOKEN")};
  if (!fixed.key_id.empty() || !fixed.secret.empty()) {
    if (is_well_formed(fixed)) return Source(std::make_unique<FixedCredentials>(fixed));
    return make_error(ErrorCode::kInvalidArgument,
                      "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must both be set, and neither "
                      "they nor AWS_SESSION_TOKEN may contain a line break or control character");
  }
  if (!environment("AWS_WEB_IDENTITY_TOKEN_FILE").empty()) {
    if (environment("AWS_ROLE_ARN").empty()) {
      return make_error(ErrorCode::kInvalidArgument,
                        "AWS_WEB_IDENTITY_TOKEN_FILE is set, but AWS_ROLE_ARN is not");
    }
    return Source(std::make_unique<WebIdentity>(environment, address.sts_endpoint, http));
  }
  const std::string path = environment("AWS_SHARED_CREDENTIALS_FILE");
  const std::string profile = environment("AWS_PROFILE");
  return Source(std::make_unique<CredentialsFile>(
      path.empty() ? environment("HOME") + "/.aws/credentials" : path,
      profile.empty() ? "default" : profile));
}

}  // namespace oncelog::s3
