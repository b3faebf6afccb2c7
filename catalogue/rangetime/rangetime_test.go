package rangetime

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTextsThatAreNoTimes(t *testing.T) {
	for resembles, texts := range map[bool][]string{
		true: {
			"2026-03-01 18:00 CET", "2026-02-30", "2026-03-01 24:00", "2026-03-01 18h", "2026-03-01_18-00-00", "2026-03-01Z", "2026.03.01",
			"2026:03:01 18:00:00", "3/1/2026, 6:00:00 PM", "25.03.2026", "1-Mar-26", "Sun Mar 01 18:00:00 2026 CET", "20260301T18",
			"March 1st, 2026", "1st March 2026", "1 Sept 2026", "2026-Mar-01", "01MAR2026", "1 Mar 26",
			"01/Mar/2026:18:00:00 +0000", "Mar 2026", "Mar-26", "20260301 18:00", "20260301_180000", "1. März 2026", "2026年3月1日 18:00",
		},
		false: {"", "2026", "2026-03", "20260301", "1772388000", "2026-03-01_run2", "2026/03/01/a.csv", "1234-56-78", "1.2.10", "marker 12"},
	} {
		for _, text := range texts {
			_, ok := Parse(text)
			require.False(t, ok, text)
			require.Equal(t, resembles, IsUnreadable(text), text)
		}
	}
}

func BenchmarkParse(b *testing.B) {
	for _, text := range []string{"2026-03-01T18:00:00Z", "2026-03-01 18:00:00", "2026-03-01 18:00", "house mouse"} {
		b.Run(text, func(b *testing.B) {
			for b.Loop() {
				Parse(text)
			}
		})
	}
}
