# The program that `oncelog torture self-test` runs. It has its own copies of the library's marked
# files (storage/base/mutant.h), with the planted faults, which the linker takes before the archive's.
set(marked ${ONCELOG_MARKED_FILES})
list(TRANSFORM marked PREPEND ${PROJECT_SOURCE_DIR}/)
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-Og -DNDEBUG")
add_executable(oncelog_mutants ${PROJECT_SOURCE_DIR}/tools/cli/main.cc engine_switch.cc ${marked})
target_compile_definitions(oncelog_mutants PRIVATE ONCELOG_MUTANTS)
target_include_directories(oncelog_mutants PRIVATE $<TARGET_PROPERTY:oncelog,INCLUDE_DIRECTORIES>)
target_link_libraries(oncelog_mutants PRIVATE oncelog_tools oncelog_build_flags)
set_target_properties(oncelog_mutants PROPERTIES OUTPUT_NAME oncelog-mutants CXX_EXTENSIONS OFF)
