# Reports as single HTML files: what the pages of all commands have in common.
add_library(oncelog_html STATIC
  chart.cc
  page.cc)
target_include_directories(oncelog_html PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(oncelog_html PUBLIC oncelog PRIVATE oncelog_build_flags)
