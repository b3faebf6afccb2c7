package addressbook

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestFoundAddressIsUsedWhileItWorks(t *testing.T) {
	t.Parallel()
	b := New()
	b.Worked("a", "old:1", "old:1")
	require.False(t, b.Found("a", "old:1", "copy:1"), "the listed address works")
	b.Failed("a", "old:1", "other:1", true)
	require.True(t, b.Works("a", "old:1"), "that address is not in use")
	require.Empty(t, b.News())

	b.Failed("a", "old:1", "old:1", true)
	require.Len(t, b.News(), 1)
	require.True(t, b.Found("a", "old:1", "new:1"))
	require.Equal(t, "new:1", b.Find("a", "old:1"))
	require.Equal(t, "new:1", b.Find("a", "old:01"), "a placeholder changes nothing")
	require.Equal(t, "later:1", b.Find("a", "later:1"), "the membership has changed")

	b.Failed("a", "old:1", "new:1", false)
	require.Equal(t, "new:1", b.Find("a", "old:1"), "one slow call")
	b.Failed("a", "old:1", "new:1", true)
	require.Equal(t, "old:1", b.Find("a", "old:1"))

	b.Found("a", "old:1", "new:1")
	b.Worked("a", "old:1", "old:1")
	require.Equal(t, "old:1", b.Find("a", "old:1"), "it is back")
	b.Keep(nil)
	require.False(t, b.Works("a", "old:1"))
}

func TestReportsAreBoundedAndExpire(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := New()
		for _, address := range []string{"h:1", "h:2", "h:3", "h:4", "h:2", "h:5", ""} {
			b.Told("a", "old:1", address)
		}
		b.SawOtherCluster("h:9")
		require.Equal(t, []string{"h:3", "h:4", "h:2", "h:5"}, b.Hints("a", "old:1"))
		require.Equal(t, "old:1", b.Find("a", "old:1"), "a report proves nothing")
		require.Equal(t, "h:9", b.OtherCluster(time.Minute))
		time.Sleep(2 * time.Minute)
		require.Empty(t, b.Hints("a", "old:1"))
		require.Empty(t, b.OtherCluster(time.Minute))
	})
}

func TestRoundTrips(t *testing.T) {
	t.Parallel()
	b := New()
	require.Zero(t, b.RoundTrip("a"))
	require.Equal(t, 400*time.Millisecond, b.Distance("a"), "it may be far away")
	b.Failed("a", "h:1", "h:1", true)
	require.Zero(t, b.Distance("a"))
	for _, ms := range []time.Duration{1, 900, 1, 1, 900} {
		b.Measured("a", "h:1", ms*time.Millisecond)
		require.Equal(t, time.Millisecond, b.Distance("a"), "a stall is no distance")
	}
	b.Measured("a", "h:1", time.Millisecond)
	for range window {
		require.Equal(t, time.Millisecond, b.RoundTrip("a"), "one pause may delay many dials")
		b.Measured("a", "h:1", 300*time.Millisecond)
	}
	require.Equal(t, 300*time.Millisecond, b.RoundTrip("a"))
	b.Measured("", "h:2", time.Second)
	require.Equal(t, time.Second, b.Farthest([]string{"h:2", "h:3"}))
}

func TestPlaceholders(t *testing.T) {
	t.Parallel()
	for address, want := range map[string]string{"n1:7080": "n1:007080", "[::1]:80": "[::1]:080"} {
		got := Placeholder(address, func(a string) bool { return slices.Contains([]string{address, "n1:07080"}, a) })
		require.Equal(t, want, got)
		require.Equal(t, address, Plain(got))
	}
	for _, address := range []string{"", "n1", "n1:0", "10.0.0.1:7080"} {
		require.Equal(t, address, Plain(address))
	}
}
