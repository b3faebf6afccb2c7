package edge

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestFloodIsCountedInTheNextLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		log := NewRefusalLog(slog.New(slog.NewTextHandler(&out, nil)), "refused")
		describe := func() []any { return []any{"address", "a"} }

		for range 1000 {
			log.Add(describe)
		}
		require.Equal(t, 10, strings.Count(out.String(), "level=INFO msg=refused address=a\n"))

		time.Sleep(time.Second)
		log.Add(describe)
		require.Contains(t, out.String(), "address=a omitted=990\n")
	})
}
