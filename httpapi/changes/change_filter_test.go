package changes

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Each event is compared with the filter, so the filter must not grow with the text of the request.
func TestRepeatedKindsMakeTheSameFilter(t *testing.T) {
	once, err := newChangeFilter("", "", "rule,did", "")
	require.NoError(t, err)
	repeated, err := newChangeFilter("", "", strings.Repeat("rule,did,", 100), "")
	require.NoError(t, err)
	require.Equal(t, once, repeated)
}
