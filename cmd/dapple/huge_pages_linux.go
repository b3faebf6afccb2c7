package main

// Each write searches one of Pebble's memtables, of up to 64 MiB, at random places. With pages of 4 KiB, most steps of
// that search miss the processor's cache of address translations (the TLB), so we ask Linux for huge pages. Pebble has
// no option for this, but it allocates each memtable with calloc, which the linker redirects to the function below.

/*
#cgo LDFLAGS: -Wl,--wrap=calloc

#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>

#define HUGE_PAGE ((uintptr_t)2 << 20)

void *__real_calloc(size_t count, size_t size);

// Go's own linker ignores --wrap, and links this file only if the symbol is weak. That is safe with glibc, which
// always links calloc together with malloc.
#ifdef __GLIBC__
#pragma weak __real_calloc
#endif

void *__wrap_calloc(size_t count, size_t size) {
	void *memory = __real_calloc(count, size);
	uintptr_t first = ((uintptr_t)memory + HUGE_PAGE - 1) & ~(HUGE_PAGE - 1);
	uintptr_t end = ((uintptr_t)memory + count * size) & ~(HUGE_PAGE - 1);
	if (memory != NULL && first < end) {
		(void)madvise((void *)first, end - first, MADV_HUGEPAGE); // only a hint: the memory works without it
	}
	return memory;
}
*/
import "C"
