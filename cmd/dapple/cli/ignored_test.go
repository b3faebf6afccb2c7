package cli

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestWarningsOfIgnoredValuesAreBounded(t *testing.T) {
	var shown []string
	warn := WarnOfIgnored(func(text string) { shown = append(shown, text) })
	for i := range 100 {
		warn(t.Context(), client.Ignored{Method: "PUT", Path: "/rses/" + strconv.Itoa(i/2), Key: "colour"})
	}
	warn(t.Context(), client.Ignored{Method: "POST", Path: "/replicas", Key: "state"})

	require.Len(t, shown, warningsPerKey+2)
	require.Equal(t, "the value of 'colour' had no effect in PUT /rses/1", shown[1])
	require.Contains(t, shown[warningsPerKey], "further values of 'colour'")
	require.Contains(t, shown[warningsPerKey+1], "dapple replica state")
}
