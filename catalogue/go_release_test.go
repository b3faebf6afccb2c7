package catalogue

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/storedpath"
	"github.com/dapple-catalogue/dapple/command"
)

// The expected values are those of Go 1.26. Apply stores them, so change the code if a release of Go
// changes them. Unicode 16.0 has added the pair of letters U+1C89 and U+1C8A.
func TestNewLettersHaveNoOtherCase(t *testing.T) {
	assert.True(t, storedpath.IsSame("https://É/f", "https://é/f"))
	assert.False(t, storedpath.IsSame("https://\u1c89/f", "https://\u1c8a/f"))

	given, known := &command.NewFile{Adler32: "\u1c89"}, &did.DID{Adler32: "\u1c8a"}
	assert.Equal(t, command.CodeFileMismatch, command.CodeOf(checkKnown(given, known, false)))
	assert.Equal(t, command.CodeFileMismatch, command.CodeOf(checkAttachedFile(&command.Child{File: given}, known)))
}
