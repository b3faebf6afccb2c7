package importer

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// importDumpLine imports a dump of one file, and returns its creation time and the warnings about times.
func (s site) importDumpLine(t *testing.T, name, created, separator string, change ...func(*Config)) (at time.Time, warnings string) {
	t.Helper()
	line := strings.Join([]string{"ONE", "data", name, "00000001", "1", created, "", created, "A"}, separator) + "\n"
	_, refused, err := s.run(t, line, append(change, func(c *Config) {
		c.Warning = func(text string) {
			if strings.Contains(text, "creation times") {
				warnings += text
			}
		}
	})...)
	require.NoError(t, err, line)
	require.Empty(t, refused, line)

	meta, err := s.Metadata(t.Context(), client.DIDName{Scope: "data", Name: name})
	require.NoError(t, err)
	at, err = time.Parse(time.RFC1123, fmt.Sprint(meta["created_at"]))
	require.NoError(t, err)
	return at.UTC(), warnings
}

func TestDumpsHaveTheTimesOfTables(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for n, created := range []string{
		"2024-03-14T10:00:00", "2024-03-14 10:00", "2024-03-14 12:00:00+02", "14.03.2024 10:00", "Thu, 14 Mar 2024 10:00:00 UTC", "1710410400",
	} {
		at, warnings := s.importDumpLine(t, fmt.Sprint("f", n), created, "\t")
		assert.Equal(t, time.Date(2024, 3, 14, 10, 0, 0, 0, time.UTC), at, created)
		assert.Empty(t, warnings, created)
	}

	_, warnings := s.importDumpLine(t, "unknown", "-", "\t")
	require.Empty(t, warnings)
}

func TestBadTimesRefuseOnlyRowsOfTables(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	began := time.Now().Add(-time.Minute)
	for n, created := range []string{"soon", "0", "04.03.2024", "2999-01-01T00:00:00", "2999-01-01 00:00:00", "1970-01-01T00:00:00", "1969-12-31", "0000-01-01T00:00+02:00"} {
		for kind, separator := range map[string]string{"plain": "\t", "saved": ";"} {
			at, warnings := s.importDumpLine(t, fmt.Sprint(kind, n), created, separator)
			assert.WithinRange(t, at, began, time.Now(), created)
			assert.Contains(t, warnings, "unreadable or out of range", created)
		}

		_, refused, err := s.run(t, "did,size,rse,created_at\ndata:table,1,ONE,"+created+"\n")
		require.NoError(t, err)
		assert.Len(t, refused, 1, created)
	}
}

// A time can be in the future only for the cluster, if this host's clock is ahead.
func TestTimeThatOnlyTheClusterRefuses(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	lateClock := s.behind(t, func(_ http.ResponseWriter, r *http.Request) bool {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(bytes.ReplaceAll(body, []byte("2024-03-14"), []byte("2999-03-14"))))
		return false
	})

	_, warnings := s.importDumpLine(t, "f", "2024-03-14T10:00:00", "\t", lateClock)
	require.Contains(t, warnings, "must not be in the future")
}
