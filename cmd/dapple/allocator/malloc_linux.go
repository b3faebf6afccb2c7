package allocator

// Pebble keeps its block cache in the C library's heap. glibc gives threads up to eight arenas per processor, and
// memory that is freed in one is of no use to the others. Goroutines move between threads, so over hours each arena
// grows towards the size of the whole cache. The limit must be set before Go starts its threads.
//
// glibc also raises its threshold for mmap to the largest block that was freed, up to 32 MiB. The memtables of a small
// node would then lie between cached blocks, and never return to the kernel. So the thresholds are fixed.

/*
#include <malloc.h>
#include <stdlib.h>

__attribute__((constructor)) static void limit_arenas(void) {
#ifdef M_ARENA_MAX
	if (getenv("MALLOC_ARENA_MAX") == NULL) {
		mallopt(M_ARENA_MAX, 2);
	}
	if (getenv("MALLOC_MMAP_THRESHOLD_") == NULL) {
		mallopt(M_MMAP_THRESHOLD, 1 << 20);
	}
	if (getenv("MALLOC_TRIM_THRESHOLD_") == NULL) {
		mallopt(M_TRIM_THRESHOLD, 4 << 20);
	}
#endif
}
*/
import "C"
