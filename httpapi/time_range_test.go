package httpapi

import (
	"fmt"
	"math/rand/v2"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// timeSpellings are layouts by their precision. The model only formats times, so it shares no parser with the searches.
var timeSpellings = []struct {
	precision time.Duration
	layouts   []string
}{
	{24 * time.Hour, []string{"2006-01-02", "2006/01/02", "2006/1/2", "2-Jan-2006", "Monday, January 2, 2006", "Mon Jan 02 2006"}},
	{time.Hour, []string{"2006-01-02T15", "2006-01-02 15:04-07", "2006-01-02T15-07:00"}},
	{time.Minute, []string{
		"2006-01-02 15:04", "2006-01-02T15:04", "2006-01-02T15:04Z07:00", "2006-01-02 3:04 PM", "2006/01/02 15:04", "Jan 2, 2006, 3:04\u202fPM",
		"January 2, 2006 at 3:04 PM", "20060102T1504", "2006-01-02T15:04-07:00[Europe/Berlin]",
	}},
	{time.Second, []string{
		time.DateTime, time.RFC3339, time.ANSIC, time.RFC1123Z, "2006-01-02T15:04:05-0700", "2006-01-02 15:04:05-07", "2006-01-02 15:04:05 UTC",
		"Mon, 02 Jan 2006 15:04:05 GMT", "Mon Jan 02 2006 15:04:05 GMT-0700 (Central European Standard Time)", "20060102T150405Z0700",
		"Mon Jan 02 15:04:05 2006 UTC", "2006-01-02 15:04:05-07:00:00", "2006-01-02, 15:04:05",
	}},
	{time.Millisecond, []string{"2006-01-02T15:04:05.000Z", "2006-01-02 15:04:05,000"}},
	{time.Microsecond, []string{"2006-01-02 15:04:05.000000-07:00", "2006-01-02 15:04:05.999999-07", "2006-01-02T15:04:05.000000000"}},
}

// spellTime returns a random time around the end of a month, and one of its spellings.
func spellTime(random *rand.Rand) (time.Time, string) {
	spelling := timeSpellings[random.IntN(len(timeSpellings))]
	layout := spelling.layouts[random.IntN(len(spelling.layouts))]
	at := time.Date(2026, 2, 27, 0, 0, 0, 0, time.UTC).Add(time.Duration(random.Int64N(int64(96 * time.Hour))))
	at = at.Truncate(max(spelling.precision, timeSpellings[random.IntN(len(timeSpellings))].precision)) // makes equal times likely
	if strings.Contains(layout, "07") {
		east := 3600 * (random.IntN(25) - 12)
		if spelling.precision < time.Hour && !strings.HasSuffix(layout, "07") {
			east += 900 * random.IntN(4)
		}
		at = at.In(time.FixedZone("", east))
	}
	return at, at.Format(layout)
}

// timeSearches registers the files t000, t001 and so on with the texts. It returns a check of both searches.
func timeSearches(t *testing.T, texts []string) func(key, operand string, want ...string) {
	ts := didServer(t)
	var files []string
	for n, text := range texts {
		files = append(files, fmt.Sprintf(`{"scope": "s", "name": "t%03d", "bytes": 1, "meta": {"t": %q}}`, n, text))
	}
	ts.Do("POST", "/replicas", `{"rse": "ONE", "files": [`+strings.Join(files, ",")+`]}`).Want(t, 201, "")
	name := regexp.MustCompile(`\bt\d{3}\b`)
	return func(key, operand string, want ...string) {
		t.Helper()
		parameter := key + "=" + url.QueryEscape(operand)
		filter := parameter
		if !strings.HasPrefix(key, "created_") {
			filter = whereParameter(fmt.Sprintf("{%q: %q}", key, operand))
		}
		for _, path := range []string{"/files/s?" + filter, "/dids/s/dids/search?type=file&" + parameter} {
			require.Equal(t, want, name.FindAllString(ts.Do("GET", path, "").Want(t, 200, "").Body.String(), -1), path)
		}
	}
}

func TestRangesOfTimesAgreeWithAModel(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	times, texts := make([]time.Time, 200), make([]string, 200)
	for n := range times {
		times[n], texts[n] = spellTime(random)
	}
	check := timeSearches(t, append(texts, "", "soon", "2026", "2026-03", "03/01/2026"))
	for range 300 {
		bound, text := spellTime(random)
		operator := []string{"lt", "lte", "gt", "gte"}[random.IntN(4)]
		var want []string
		for n, at := range times {
			if map[string]bool{"lt": at.Before(bound), "lte": !at.After(bound), "gt": at.After(bound), "gte": !at.Before(bound)}[operator] {
				want = append(want, fmt.Sprintf("t%03d", n))
			}
		}
		check("t."+operator, text, want...)
	}
}

func TestTextsThatResembleTimesKeepTheirMeaning(t *testing.T) {
	check := timeSearches(t, []string{"2026-03-01 18:00", "2026-03-01T18:00:00", "2026-03-01 18:00 CET", "2026-03-01_run3"})
	check("t", "2026-03-01 18:00", "t000")
	check("t", "2026-03-01T18:00:00", "t001")
	check("t.gte", "2026-03-01_run2", "t003")
	check("t.gte", "2026-03-01 12:00", "t000", "t001", "t002", "t003")
	check("t.gte", "2026-03-02, 6:00:01 p.m.")
	check("t.gte", "2026-03-01 12:00:00", "t000", "t001")
	check("created_after", "2999-03-01 12:00+01")
	check("created_before", "2999-03-01 12:00", "t000", "t001", "t002", "t003")
}

func TestRangesKeepStampsThatBeginWithADate(t *testing.T) {
	check := timeSearches(t, []string{
		"2026-03-05T18-00-00", "2026-03-05_run2", "20260305_180000", "20260305", "2026-03-05T08-30-00", "2026/03/05_run2",
		"99999999", "202603051", "2026-13-45_x", "soon",
	})
	check("t.gte", "2026-03-01T00:00", "t000", "t001", "t004")
	check("t.gte", "2026-03-01 12:00", "t000", "t001", "t004")
	check("t.gte", "20260301T000000", "t002", "t003")
	check("t.gte", "2026/03/01 12:00", "t005")
	check("t.lt", "2026-03-06T00:00", "t000", "t001", "t004")
	check("t.lt", "2026-03-05T00:00")

	// On the bound's own day, the order of the separators must not decide.
	check("t.gte", "2026-03-05 12:00", "t000", "t001")
	check("t.lt", "2026-03-05 12:00", "t004")
	check("t.gte", "2026-03-05T18:00", "t000", "t001")
	check("t.gt", "20260305T190000")
	check("t.lte", "20260305T000000", "t003")
}

func TestBoundOfEightDigitsKeepsItsResult(t *testing.T) {
	check := timeSearches(t, []string{"20260102", "20260104"})
	check("t.lt", "20260103", "t000")
	got := didServer(t).Do("GET", "/files/s?"+whereParameter(`{"t.lt": "20260103"}`), "")
	require.Contains(t, got.Header().Get("X-Dapple-Warning"), "2026-01-03")
	const search = "/dids/s/dids/search?"
	got = didServer(t).Do("GET", search+"filters="+url.QueryEscape(`[{'t.lt': '20260103'}]`), "")
	require.Contains(t, got.Header().Get("X-Dapple-Warning"), "2026-01-03")
	for _, path := range []string{
		"/files/s?" + whereParameter(`{"t.lt": 20260103}`), search + "filters=" + url.QueryEscape(`[{"t.lt": 20260103}]`),
		search + "run_number.lt=20260103", search + "bytes.lt=20260103",
	} {
		require.Empty(t, didServer(t).Do("GET", path, "").Want(t, 200, "").Header().Get("X-Dapple-Warning"), path)
	}
}

func TestBoundThatOnlyLooksLikeATimeGetsAWarning(t *testing.T) {
	ts := didServer(t)
	for condition, warns := range map[[2]string]bool{
		{"t.gte", "01/03/2026"}: true, {"t.lt", "2026-03-01 18:00 MÉZ\n"}: true, {"t.lt", "20260103"}: true,
		{"t.lt", "20261303"}: false, {"t.lt", "12340103"}: false, {"t", "20260103"}: false,
		{"t.gte", "2026-03-01 18:00"}: false, {"t.gte", "2026-03-01_run2"}: false, {"t", "01/03/2026"}: false,
	} {
		for _, path := range []string{
			"/files/s?" + whereParameter(fmt.Sprintf(`{"a": 1, %q: %q}`, condition[0], condition[1])),
			"/dids/s/dids/search?" + condition[0] + "=" + url.QueryEscape(condition[1]),
		} {
			warning := ts.Do("GET", path, "").Want(t, 200, "").Header().Get("X-Dapple-Warning")
			require.Equal(t, warns, warning != "", path)
			require.Regexp(t, `^[ -~]*$`, warning)
		}
	}
}
