package names

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// The expected texts are those of Go 1.26, whose Unicode lacks U+1FAE9. Apply stores them, so change the code if a
// release of Go changes them.
func TestRefusalsEscapeNewCharacters(t *testing.T) {
	schema := schemaAt(t, kv.Level10)

	assert.ErrorContains(t, schema.CheckDID(command.TypeFile, "aé"), `: it contains the character "é" (U+00E9)`)
	assert.ErrorContains(t, schema.CheckDID(command.TypeFile, "a\U0001fae9"), ": it contains the character U+1FAE9")
	assert.EqualError(t, schema.CheckMetadata(command.MetadataOf(map[string]string{"é\U0001fae9\n": "1"})),
		`metadata key "é\U0001fae9\n" is no text of 1 to 255 bytes without control characters`)
	assert.EqualError(t, CheckPathName("/é\U0001fae9"),
		`Problem validating name: "/é\U0001fae9" is no relative path of a file: it begins with "/"`)
}
