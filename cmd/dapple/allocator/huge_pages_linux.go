package allocator

// A node reads its memory at random places: each write searches one of Pebble's memtables, of up to 64 MiB. With pages
// of 4 KiB, most such reads miss the processor's cache of address translations (the TLB), so we ask Linux for huge pages.
// Neither Pebble nor Go has an option for this. But Pebble allocates each memtable with calloc, and Go grows its heap
// with mmap, and the linker redirects both to the functions below.

/*
#cgo LDFLAGS: -Wl,--wrap=calloc -Wl,--wrap=mmap

#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>

#define HUGE_PAGE ((uintptr_t)2 << 20)

void *__real_calloc(size_t count, size_t size);
void *__real_mmap(void *at, size_t size, int protection, int flags, int file, off_t offset);

// Go's own linker ignores --wrap, and links this file only if the symbols are weak. That is safe with glibc, which
// always links them together with malloc.
#ifdef __GLIBC__
#pragma weak __real_calloc
#pragma weak __real_mmap
#endif

static void advise_huge_pages(void *memory, size_t size) {
	uintptr_t first = ((uintptr_t)memory + HUGE_PAGE - 1) & ~(HUGE_PAGE - 1);
	uintptr_t end = ((uintptr_t)memory + size) & ~(HUGE_PAGE - 1);
	if (first < end) {
		(void)madvise((void *)first, end - first, MADV_HUGEPAGE); // only a hint: the memory works without it
	}
}

void *__wrap_calloc(size_t count, size_t size) {
	void *memory = __real_calloc(count, size);
	if (memory != NULL) {
		advise_huge_pages(memory, count * size);
	}
	return memory;
}

void *__wrap_mmap(void *at, size_t size, int protection, int flags, int file, off_t offset) {
	void *memory = __real_mmap(at, size, protection, flags, file, offset);
	if (memory != MAP_FAILED && protection == (PROT_READ | PROT_WRITE) && flags == (MAP_ANONYMOUS | MAP_FIXED | MAP_PRIVATE)) {
		advise_huge_pages(memory, size);
	}
	return memory;
}
*/
import "C"
