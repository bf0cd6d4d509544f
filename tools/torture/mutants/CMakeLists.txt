# The program that `oncelog torture self-test` runs. It has copies of some sources with planted bugs,
# which the linker takes before the originals in the archives.
set(copies)
foreach(source IN LISTS ONCELOG_PLANTED_FILES)
  set(copy ${CMAKE_CURRENT_BINARY_DIR}/planted/${source})
  add_custom_command(OUTPUT ${copy}
    COMMAND ${CMAKE_COMMAND} -DROOT=${PROJECT_SOURCE_DIR} -DSOURCE=${source} -DCOPY=${copy}
      -DSUBSTITUTIONS=${CMAKE_CURRENT_SOURCE_DIR}/substitutions.cmake
      -P ${CMAKE_CURRENT_SOURCE_DIR}/plant.cmake
    DEPENDS ${PROJECT_SOURCE_DIR}/${source} plant.cmake substitutions.cmake
    VERBATIM)
  list(APPEND copies ${copy})
endforeach()
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-Og -DNDEBUG")
add_executable(oncelog_mutants ${PROJECT_SOURCE_DIR}/tools/cli/main.cc engine_switch.cc ${copies})
target_include_directories(oncelog_mutants PRIVATE $<TARGET_PROPERTY:oncelog,INCLUDE_DIRECTORIES>)
target_link_libraries(oncelog_mutants PRIVATE oncelog_tools oncelog_build_flags)
# As in the library, whose coroutines rethrow.
target_compile_options(oncelog_mutants PRIVATE -fexceptions)
set_target_properties(oncelog_mutants PROPERTIES OUTPUT_NAME oncelog-mutants CXX_EXTENSIONS OFF)
