package mover

import (
	"bytes"
	"io"
	"log/slog"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMoverLogsOnlyTheAlarmsOfItsRSEs(t *testing.T) {
	t.Parallel()
	s := newGuardedSite(t, func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path != "/trash/lease" {
			return false
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"jobs": [], "alarms": [{"rse": "ONE", "alarm": "one is full"}, {"rse": "TWO", "alarm": "two is full"}]}`)
		return true
	})
	s.folder("ONE")
	s.folder("TWO")
	var log bytes.Buffer
	s.cfg.RSEExpression, s.cfg.Logger = "ONE", slog.New(slog.NewTextHandler(&log, nil))
	s.run()
	require.Contains(t, log.String(), "one is full")
	require.NotContains(t, log.String(), "two is full")
}
