package kv

import "unsafe"

// TextArena builds many short texts with few allocations. The texts stay valid. It is not safe for concurrent use.
type TextArena struct{ chunk []byte }

// Reset lets the arena reuse its last chunk. Strings that it returned earlier must not be used afterwards.
func (a *TextArena) Reset() { a.chunk = a.chunk[:0] }

const (
	// The minimum and maximum chunk size in bytes. Chunks double in size, so that a short list needs
	// little memory.
	minChunk = 128
	maxChunk = 32 << 10
)

// Join returns the concatenation of the parts.
func (a *TextArena) Join(parts ...string) string {
	size := 0
	for _, part := range parts {
		size += len(part)
	}
	if size == 0 {
		return ""
	}
	start := a.reserve(size)
	for _, part := range parts {
		a.chunk = append(a.chunk, part...)
	}
	return unsafe.String(&a.chunk[start], size)
}

// Copy returns a copy of the text.
func (a *TextArena) Copy(text []byte) string {
	if len(text) == 0 {
		return ""
	}
	start := a.reserve(len(text))
	a.chunk = append(a.chunk, text...)
	return unsafe.String(&a.chunk[start], len(text))
}

// reserve ensures capacity for size more bytes and returns the offset at which they begin.
func (a *TextArena) reserve(size int) int {
	if size > cap(a.chunk)-len(a.chunk) {
		a.chunk = make([]byte, 0, max(size, min(max(2*cap(a.chunk), minChunk), maxChunk)))
	}
	return len(a.chunk)
}
