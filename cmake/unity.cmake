# Unity builds compile a target's sources in groups of related folders.
#
# Most of the compiler's time goes to parsing headers and instantiating templates, which a group
# does once. Groups of a fixed size would shift whenever a file is added, and make file-local names
# collide at random. Such names must be unique within a group.

# NAME=REGEX of folders; the first match counts. Any other folder is a group by itself.
set(ONCELOG_UNITY_GROUPS
  "storage=storage|index"
  "recovery=recovery"
  "store=txn/engine/(log|store|offline)"
  "engine=txn/engine"
  "transactions=txn"
  "commands=tools/broker/(commands|status)"
  "handlers=tools/broker(/authorization|/handlers|/server|$)"
  "cluster=tools/broker/(controller_client|node|replication|coordination|cluster)"
  "broker=tools/(broker|common/metadata)"
  "bench=tools/bench"
  "simulated_cluster=tools/torture/cluster"
  "simulated_torture=tools/torture/(load|mutants|sim|store)"
  "torture=tools/torture"
  "tools=tools/"
  "log_tests=tests/txn/(append|log|read|segment|records)"
  "store_tests=tests/txn/store"
  "tests=tests/")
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

function(oncelog_group_sources_by_folder directory)
  get_property(targets DIRECTORY ${directory} PROPERTY BUILDSYSTEM_TARGETS)
  foreach(target IN LISTS targets)
    get_target_property(sources ${target} SOURCES)
    list(FILTER sources INCLUDE REGEX "\\.cc$")
    set_target_properties(${target} PROPERTIES UNITY_BUILD_MODE GROUP)
    foreach(source IN LISTS sources)
      cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${directory} NORMALIZE)
      cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE name)
      oncelog_unity_group(${name})
      set_source_files_properties(${source} TARGET_DIRECTORY ${target}
        PROPERTIES UNITY_GROUP ${group})
    endforeach()
  endforeach()
  get_property(children DIRECTORY ${directory} PROPERTY SUBDIRECTORIES)
  foreach(child IN LISTS children)
    oncelog_group_sources_by_folder(${child})
  endforeach()
endfunction()
