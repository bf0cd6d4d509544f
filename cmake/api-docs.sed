# Adapts the headers' plain comments for Doxygen.

# The comment at the top describes the file.
1,/^#pragma once/ s,^//( |$),///\1,
1 s,^/// ,/// @file\n/// ,
# The header's stability selects its group; api-docs.dox defines the groups.
s,^/// STABILITY  ([a-z]+)$,/// **STABILITY** @ref \1_headers "\1"\n/// @ingroup \1_headers,
# An indented example is code. Continuation lines of list items are unaffected.
s|^( *///)   |\1     |
s,^( *///) ([A-Z]{5\,})  ,\1 **\2** ,
# Placeholders such as <topic> are not HTML.
/\/\/\// s,<(topic|partition)>,\\<\1\\>,g
# Sections of the manual are not links to symbols.
s,\.md#,.md\\#,g
