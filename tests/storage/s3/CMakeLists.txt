# The S3 client against a mock server, and the contract of every kind of bucket. Under
# with_minio.sh, the contract also runs on a real server.
if(ONCELOG_CURL_INCLUDE_DIR AND NOT CMAKE_CROSSCOMPILING)
  oncelog_add_tests(oncelog_s3_tests unit
    contract_test.cc
    credentials_test.cc
    mock_s3.cc
    name_lookup_test.cc
    retries_test.cc
    s3_store_test.cc
    settings_test.cc
    signature_test.cc
    text_test.cc)
  target_link_libraries(oncelog_s3_tests PRIVATE oncelog_s3 oncelog_sim)
endif()
