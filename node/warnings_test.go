package node

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func textOf(t *testing.T, r *recentWarnings) string {
	t.Helper()
	text, err := r.Text(t.Context(), strings.NewReplacer("secret", "***").Replace)
	require.NoError(t, err)
	return string(text)
}

func TestWarningsAreKeptAtAnyLevelOfTheLog(t *testing.T) {
	var recent recentWarnings
	var out bytes.Buffer
	log := recent.Record(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelError}))).With("part", "raft")

	log.Info("calm")
	log.Warn("a secret", "error", fmt.Errorf("has a secret"))
	log.Error("broken")

	require.Regexp(t, `^time=\S+ level=WARN msg="a \*\*\*" part=raft error="has a \*\*\*"\ntime=\S+ level=ERROR msg=broken part=raft\n$`, textOf(t, &recent))
	require.Regexp(t, `^time=\S+ level=ERROR msg=broken part=raft\n$`, out.String())
	require.Equal(t, slog.LevelError, warningLevel(t.Context(), log))
}

func TestFrequentWarningKeepsRareOnes(t *testing.T) {
	var recent recentWarnings
	log := recent.Record(slog.New(slog.DiscardHandler))

	log.Warn("rare")
	for i := range 2000 {
		log.Warn("frequent", "i", i)
	}
	text := textOf(t, &recent)
	require.Contains(t, text, "rare")
	require.Equal(t, 100, strings.Count(text, "frequent"))
	require.True(t, strings.HasSuffix(text, "i=1999\n"))

	for i := range 2000 {
		log.Warn(fmt.Sprint("message ", i), "long", strings.Repeat("secret ", 5000))
	}
	text = textOf(t, &recent)
	require.Equal(t, 500, strings.Count(text, "\n"))
	require.Less(t, len(text), 500*9000)
	require.NotContains(t, text, " s", "a value is cut between words")
}
