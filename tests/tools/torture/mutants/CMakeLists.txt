# The program with planted faults (storage/base/mutant.h): the marked files of the library once more,
# with the switch, in front of the library that has them without. Built with the tests, never installed;
# `oncelog torture self-test` runs it from beside itself.
if(ONCELOG_BUILD_TOOLS)
  set(marked ${ONCELOG_MARKED_FILES})
  list(TRANSFORM marked PREPEND ${PROJECT_SOURCE_DIR}/)
  add_executable(oncelog_mutants
    ${PROJECT_SOURCE_DIR}/tools/main.cc
    ${PROJECT_SOURCE_DIR}/tools/torture/mutants/engine_switch.cc
    ${marked})
  target_compile_definitions(oncelog_mutants PRIVATE ONCELOG_MUTANTS)
  target_include_directories(oncelog_mutants PRIVATE $<TARGET_PROPERTY:oncelog,INCLUDE_DIRECTORIES>)
  target_link_libraries(oncelog_mutants PRIVATE oncelog_tools oncelog_build_flags)
  set_target_properties(oncelog_mutants PROPERTIES OUTPUT_NAME oncelog-mutants CXX_EXTENSIONS OFF)
endif()
