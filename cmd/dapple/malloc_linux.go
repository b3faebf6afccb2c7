package main

// Pebble keeps its block cache in the C library's heap. glibc gives threads up to eight arenas per processor, and
// memory that is freed in one is of no use to the others. Goroutines move between threads, so over hours each arena
// grows towards the size of the whole cache. The limit must be set before Go starts its threads.

/*
#include <malloc.h>
#include <stdlib.h>

__attribute__((constructor)) static void limit_arenas(void) {
#ifdef M_ARENA_MAX
	if (getenv("MALLOC_ARENA_MAX") == NULL) {
		mallopt(M_ARENA_MAX, 2);
	}
#endif
}
*/
import "C"
