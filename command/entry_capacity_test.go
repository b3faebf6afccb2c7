package command

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCompressedEntryHoldsNoSpareMemory(t *testing.T) {
	encoded, err := EncodeEntry(Entry{Commands: []Command{{Type: TypeAddScope, Payload: make([]byte, 1<<20)}}})
	require.NoError(t, err)
	require.Less(t, cap(encoded), 2*len(encoded))
}
