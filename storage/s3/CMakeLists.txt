# The S3 client; installed, not part of oncelog.
add_library(oncelog_s3 STATIC)
add_library(oncelog::s3 ALIAS oncelog_s3)
target_compile_features(oncelog_s3 PUBLIC cxx_std_20)
target_link_libraries(oncelog_s3
  PUBLIC oncelog PRIVATE $<BUILD_INTERFACE:oncelog_build_flags> ${CMAKE_DL_LIBS})
target_include_directories(oncelog_s3 PRIVATE ${PROJECT_SOURCE_DIR})
set_target_properties(oncelog_s3 PROPERTIES
  CXX_EXTENSIONS OFF CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON
  POSITION_INDEPENDENT_CODE ON VERIFY_INTERFACE_HEADER_SETS ON)
target_sources(oncelog_s3
  PRIVATE
    environment.cc
    object_store_settings.cc
    profile.cc
    s3_address.cc
    s3_text.cc
  PUBLIC FILE_SET HEADERS BASE_DIRS include FILES
    include/oncelog/s3.h)

# Only the header: the library is loaded at run time. The C API contains this client, and a project
# that builds it for local logs must not need libcurl. libcrypto is loaded in the same way, and
# needs no header.
find_path(ONCELOG_CURL_INCLUDE_DIR curl/header.h)
if(ONCELOG_CURL_INCLUDE_DIR)
  oncelog_header_version(curl_version ${ONCELOG_CURL_INCLUDE_DIR}/curl/curlver.h LIBCURL_VERSION_NUM)
  oncelog_require_version(libcurl "${curl_version}" 7.88
    "build without S3 with -DONCELOG_CURL_INCLUDE_DIR=OFF")
  target_include_directories(oncelog_s3 SYSTEM PRIVATE ${ONCELOG_CURL_INCLUDE_DIR})
  target_compile_definitions(oncelog_s3 PRIVATE ONCELOG_HAS_CURL)
  target_sources(oncelog_s3 PRIVATE
    credential_chain.cc
    credential_providers.cc
    credentials.cc
    flat_json.cc
    http_client.cc
    libcrypto.cc
    libcurl.cc
    request_signature.cc
    retries.cc
    s3_client.cc
    s3_store.cc
    shell_command.cc
    write_probe.cc)
else()
  message(STATUS "The headers of libcurl 7.88 or later (libcurl4-openssl-dev) are missing: "
    "s3:// URLs will be refused")
endif()
