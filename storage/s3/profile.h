// A profile of Amazon's shared files, ~/.aws/credentials and ~/.aws/config.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "storage/s3/environment.h"

namespace oncelog::s3 {

struct Setting {
  std::string value = {};   ///< empty if it is not set
  std::string origin = {};  ///< for messages, such as "AWS_REGION" or "region in FILE, line 3"
};

/// One file's part of a profile. As for Amazon's command line, an unreadable file counts as empty.
struct ProfileFile {
  Setting find(const std::string& key) const;

  /// By lower-case key. Those of the profile's services section are like services.s3.endpoint_url.
  std::map<std::string, Setting> settings;
  std::string description;  ///< "profile NAME of FILE"
  std::string absence;      ///< why the profile was not found; empty if it was
  Status syntax;            ///< kInvalidArgument for the first invalid line, which is not quoted
};

struct Profile {
  /// The credentials file takes precedence.
  Setting find(const std::string& key) const;

  ProfileFile credentials;
  ProfileFile config;
};

struct ProfileLocation {
  std::string name;
  std::string credentials_path;
  std::string config_path;
};

ProfileLocation locate_profile(const Environment& environment);
Profile load_profile(const ProfileLocation& location);
/// Empty if the credentials do not come from the profile.
std::vector<std::string> profile_warnings(const Environment& environment);

}  // namespace oncelog::s3
