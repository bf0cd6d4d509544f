# What the data directories of Apache Kafka say is described in JSON.
find_package(nlohmann_json CONFIG)
set(golden_sources)
if(nlohmann_json_FOUND)
  set(golden_sources golden_test.cc)
endif()
oncelog_add_tests(oncelog_format_tests unit
  ../base/base64_test.cc
  ${golden_sources}
  ../segment/batch_probe_test.cc
  ../segment/segment_scanner_test.cc
  batch_validator_test.cc
  codec_test.cc
  control_record_test.cc
  inflate_test.cc
  legacy_batch_test.cc
  record_batch_test.cc
  same_records_test.cc
  varint_test.cc)
