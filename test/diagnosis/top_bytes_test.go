package diagnosis

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestTopCountsTheBytesThatWereTransferred(t *testing.T) {
	s := newSite(t, 1)
	s.start()
	large, small := s.addAccount("large"), s.addAccount("small")

	body := `{"type": "DATASET"}` + strings.Repeat(" ", 1<<20)
	status, response := s.send(0, large, "POST /dids/large/d", body)
	require.Equal(t, 201, status)
	for range 20 {
		s.send(0, small, "GET /accounts/small", "")
	}

	require.EqualValues(t, len(body)+len(response), s.loadOf("large").Bytes)
	require.Positive(t, s.loadOf("small").Bytes)

	var shown client.ClusterTop
	require.NoError(t, json.Unmarshal([]byte(s.mustDapple(0, "cluster", "top", "--json")), &shown))
	most, _ := shown.MostBytes()
	require.Equal(t, "large", most.Name)
	require.NotContains(t, s.mustDapple(0, "cluster", "top"), "bytes", "piped output stays")
}
