# The S3 client; installed, not part of oncelog.
add_library(oncelog_s3 STATIC)
add_library(oncelog::s3 ALIAS oncelog_s3)
target_compile_features(oncelog_s3 PUBLIC cxx_std_20)
target_link_libraries(oncelog_s3 PUBLIC oncelog PRIVATE $<BUILD_INTERFACE:oncelog_build_flags>)
target_include_directories(oncelog_s3 PRIVATE ${PROJECT_SOURCE_DIR})
set_target_properties(oncelog_s3 PROPERTIES
  CXX_EXTENSIONS OFF POSITION_INDEPENDENT_CODE ON VERIFY_INTERFACE_HEADER_SETS ON)
target_sources(oncelog_s3
  PRIVATE
    object_store_settings.cc
  PUBLIC FILE_SET HEADERS BASE_DIRS include FILES
    include/oncelog/s3.h)
