package command

import (
	"slices"
	"sync"
	"testing"
)

// This file reuses large byte slices, whose allocation would cost page faults and garbage collections.

// largest is the capacity up to which a Pool keeps a buffer.
const largest = 4 << 20

// BufferPool has buffers for one purpose. The zero value is ready to use, and safe for concurrent use.
type BufferPool struct{ pool sync.Pool }

// Get returns an empty buffer with at least a capacity.
func (p *BufferPool) Get(capacity int) []byte {
	if b, ok := p.pool.Get().(*[]byte); ok {
		return slices.Grow(*b, capacity)
	}
	return make([]byte, 0, capacity)
}

// Put returns a buffer. Nothing may keep a part of it. In tests, Put overwrites it, so that such a part shows.
func (p *BufferPool) Put(b []byte) {
	if testing.Testing() {
		for i := range b {
			b[i] = 0xdb
		}
	}
	if cap(b) > 0 && cap(b) <= largest {
		p.pool.Put(new(b[:0]))
	}
}
