package program

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPathIntoANestedRSEIsDoubtful(t *testing.T) {
	t.Parallel()
	s := newListSite(t)
	s.do(0, "rse", "add", "INNER", "--non-deterministic", "--protocol", "https://store.example.org:443/data/inner")
	const table = "path,size\ninner/a,5\ninnermost/b,5\n"

	assert.Regexp(t, "in the folder of INNER.*--no-strict", s.importAt(exitFailure, "STORE", table))
	assert.Equal(t, []string{"innermost/b at innermost/b: 5"}, s.replicas("STORE"))
	s.importAt(0, "INNER", "path,size\nc,5\n")

	s.importAt(0, "STORE", table, "--no-strict")
	assert.Len(t, s.replicas("STORE"), 2)
}
