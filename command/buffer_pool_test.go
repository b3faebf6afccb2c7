package command

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReturnedBufferIsOverwrittenInTests(t *testing.T) {
	var p BufferPool
	kept := append(p.Get(4), "text"...)
	p.Put(kept)
	require.NotEqual(t, "text", string(kept))

	next := p.Get(100)
	require.Empty(t, next)
	require.GreaterOrEqual(t, cap(next), 100)
}

func TestHugeBufferIsNotKept(t *testing.T) {
	var p BufferPool
	p.Put(make([]byte, largest+1))
	require.Less(t, cap(p.Get(1)), largest)
}
