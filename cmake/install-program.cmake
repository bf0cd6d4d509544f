# Install rules of the program, its helper programs, documentation and systemd unit.
set(ONCELOG_HELPER_PROGRAMS oncelog_baseline oncelog_peers oncelog_mutants)

# Building only the program leaves a tree that can be installed. oncelog_mutants is slow to build
# and only `torture self-test` needs it, so it is installed if it exists.
add_dependencies(oncelog_program oncelog_c)

# Installs the targets whose names end in `suffix`. Further arguments go to every install().
function(oncelog_install_program suffix)
  install(TARGETS oncelog_program${suffix} RUNTIME ${ARGN})
  # The program looks in ../libexec/oncelog, whatever CMAKE_INSTALL_LIBEXECDIR is.
  cmake_path(SET helper_dir NORMALIZE ${CMAKE_INSTALL_BINDIR}/../libexec/oncelog)
  foreach(helper IN LISTS ONCELOG_HELPER_PROGRAMS)
    if(TARGET ${helper})
      install(TARGETS ${helper}${suffix} RUNTIME DESTINATION ${helper_dir} OPTIONAL ${ARGN})
    endif()
  endforeach()
  if(ONCELOG_MANUAL_DIR)
    install(DIRECTORY ${ONCELOG_MANUAL_DIR}/man1 TYPE MAN ${ARGN})
    install(DIRECTORY ${ONCELOG_MANUAL_DIR}/completions
      DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion ${ARGN})
  endif()
  install(FILES cmake/package/oncelog.service DESTINATION lib/systemd/system ${ARGN})
  install(FILES cmake/package/90-oncelog.preset DESTINATION lib/systemd/system-preset ${ARGN})
  install(FILES README.md CHANGELOG.md SECURITY.md LICENSE TYPE DOC ${ARGN})
  install(FILES LICENSE TYPE DOC RENAME copyright ${ARGN})
  install(DIRECTORY docs TYPE DOC ${ARGN} PATTERN target EXCLUDE)
endfunction()

oncelog_install_program("" COMPONENT tools)
