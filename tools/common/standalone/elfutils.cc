// The static libraries of elfutils 0.192, as in Debian 13, call these wrappers of <search.h> but
// omit them. A tree begins with its root; the lock after it is unused in Debian's build.
#include <search.h>

using Compare = int (*)(const void*, const void*);

extern "C" {
void eu_search_tree_init(void** root);
void eu_search_tree_fini(void** root, void (*free_node)(void*));
void* eu_tsearch(const void* key, void** root, Compare compare);
void* eu_tfind(const void* key, void** root, Compare compare);
void* eu_tdelete(const void* key, void** root, Compare compare);
void eu_tdestroy(void** root, void (*free_node)(void*));
}

void eu_search_tree_init(void** root) {
  *root = nullptr;
}

void eu_search_tree_fini(void** root, void (*free_node)(void*)) {
  eu_tdestroy(root, free_node);
}

void eu_tdestroy(void** root, void (*free_node)(void*)) {
  ::tdestroy(*root, free_node);
  *root = nullptr;
}

void* eu_tsearch(const void* key, void** root, Compare compare) {
  return ::tsearch(key, root, compare);
}

void* eu_tfind(const void* key, void** root, Compare compare) {
  return ::tfind(key, root, compare);
}

void* eu_tdelete(const void* key, void** root, Compare compare) {
  return ::tdelete(key, root, compare);
}
