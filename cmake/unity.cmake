# Unity builds compile a target's sources in groups of related folders.
#
# Most of the compiler's time goes to parsing headers and instantiating templates, which a group
# does once. Groups of a fixed size would shift whenever a file is added, and make file-local names
# collide at random. Such names must be unique within a group.

# NAME=REGEX of folders; the first match counts. Any other folder is a group by itself.
set(ONCELOG_UNITY_GROUPS
  "storage=storage|index"
  "recovery=recovery"
  "store=txn/(log$|store|offline)"
  "engine=txn/(shard|datadir|log|tiering)"
  "transactions=txn"
  "commands=tools/broker/(commands|status)"
  "handlers=tools/broker(/authorization|/handlers|/server|$)"
  "cluster=tools/broker/(controller_client|node|replication|coordination|cluster)"
  "broker=tools/(broker|common/metadata)"
  "bench=tools/bench"
  "simulated_cluster=tools/torture/cluster"
  "simulated_torture=tools/torture/(load|mutants|producers|sim|store)"
  "torture=tools/torture"
  "tools=tools/"
  "log_tests=tests/txn/(append|log|read|segment|records)"
  "store_tests=tests/txn/store"
  "tests=tests/")
# The groups that take longest to compile. Ninja starts a target's units in the order of its
# sources, and a long one that started last would leave the other cores idle.
set(ONCELOG_LONGEST_GROUPS store engine planted transactions)
option(ONCELOG_UNITY_BY_FOLDER "Smaller groups: a slower first build, and faster rebuilds" OFF)
if(ONCELOG_UNITY_BY_FOLDER)
  set(ONCELOG_UNITY_GROUPS)
endif()

# Sets `group` for the source `name`, which is relative to the project.
function(oncelog_unity_group name)
  cmake_path(GET name PARENT_PATH folder)
  string(MAKE_C_IDENTIFIER ${folder} group)
  foreach(row IN LISTS ONCELOG_UNITY_GROUPS)
    string(REPLACE "=" ";" fields ${row})
    list(GET fields 1 pattern)
    if(folder MATCHES "^(${pattern})")
      list(GET fields 0 group)
      break()
    endif()
  endforeach()
  if(name IN_LIST ONCELOG_PLANTED_FILES OR name MATCHES "/mutants/planted/")
    if(ONCELOG_UNITY_BY_FOLDER)
      string(APPEND group _planted)
    else()
      set(group planted)
    endif()
  endif()
  set(group ${group} PARENT_SCOPE)
endfunction()

# Sets `is_alone` if `source` is not C++ or has settings of its own, which a group would not get.
function(oncelog_is_compiled_alone target source)
  set(is_alone ON PARENT_SCOPE)
  if(NOT source MATCHES "\\.cc$")
    return()
  endif()
  foreach(property IN ITEMS SKIP_UNITY_BUILD_INCLUSION SKIP_PRECOMPILE_HEADERS COMPILE_OPTIONS
      COMPILE_DEFINITIONS COMPILE_FLAGS INCLUDE_DIRECTORIES HEADER_FILE_ONLY)
    get_source_file_property(value ${source} TARGET_DIRECTORY ${target} ${property})
    if(value)
      return()
    endif()
  endforeach()
  set(is_alone OFF PARENT_SCOPE)
endfunction()

# Replaces the sources of `target` by one file for each group. CMake's own unity files include
# absolute paths, so a compiler cache could not share their objects between checkouts.
function(oncelog_group_sources target)
  get_target_property(directory ${target} SOURCE_DIR)
  get_target_property(binary_dir ${target} BINARY_DIR)
  get_target_property(sources ${target} SOURCES)
  set(units)
  set(groups)
  foreach(source IN LISTS sources)
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${directory} NORMALIZE OUTPUT_VARIABLE path)
    oncelog_is_compiled_alone(${target} ${path})
    if(is_alone)
      list(APPEND units ${source})
      continue()
    endif()
    cmake_path(RELATIVE_PATH path BASE_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE name)
    oncelog_unity_group(${name})
    if(target STREQUAL "oncelog_base")
      set(group base)  # the members of liboncelog.a need distinct names for `ar x`
    endif()
    list(APPEND groups ${group})
    list(APPEND paths_of_${group} ${path})
    if(name MATCHES "^\\.\\./")
      set(name ${path})
    endif()
    list(APPEND lines_of_${group} "#include \"${name}\"")
  endforeach()
  list(PREPEND groups ${ONCELOG_LONGEST_GROUPS})
  list(REMOVE_DUPLICATES groups)
  foreach(group IN LISTS groups)
    if(NOT DEFINED lines_of_${group})
      continue()
    endif()
    set(unit ${binary_dir}/unity/${target}/${group}.cc)
    list(REMOVE_DUPLICATES lines_of_${group})
    list(JOIN lines_of_${group} "\n" text)
    file(CONFIGURE OUTPUT ${unit} CONTENT "${text}\n" @ONLY)
    # OBJECT_DEPENDS has generated sources written before their group is compiled.
    set_source_files_properties(${unit} TARGET_DIRECTORY ${target} PROPERTIES
      INCLUDE_DIRECTORIES ${PROJECT_SOURCE_DIR} OBJECT_DEPENDS "${paths_of_${group}}")
    list(APPEND units ${unit})
  endforeach()
  set_target_properties(${target} PROPERTIES SOURCES "${units}" UNITY_BUILD OFF)
endfunction()

function(oncelog_group_sources_by_folder directory)
  get_property(targets DIRECTORY ${directory} PROPERTY BUILDSYSTEM_TARGETS)
  foreach(target IN LISTS targets)
    get_target_property(type ${target} TYPE)
    get_target_property(is_unity ${target} UNITY_BUILD)
    if(is_unity AND NOT type MATCHES "^(UTILITY|INTERFACE_LIBRARY)$")
      oncelog_group_sources(${target})
    endif()
  endforeach()
  get_property(children DIRECTORY ${directory} PROPERTY SUBDIRECTORIES)
  foreach(child IN LISTS children)
    oncelog_group_sources_by_folder(${child})
  endforeach()
endfunction()
