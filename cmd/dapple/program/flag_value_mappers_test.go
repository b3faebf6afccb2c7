package program

import (
	"strings"
	"testing"
	"time"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"
)

type flags struct {
	Wait      time.Duration
	At        time.Time
	PartBytes int32
	Speed     uint64 `type:"size"`
	Count     int
	Name      string
	Names     []string
	Labels    map[string]string
}

func parse(t *testing.T, file string, args ...string) (got flags, err error) {
	t.Helper()
	values, err := readYAML(strings.NewReader(file))
	if err != nil {
		return got, err
	}
	parser, err := kong.New(&got, flagMappers(), kong.Resolvers(kong.ResolverFunc(func(_ *kong.Context, _ *kong.Path, flag *kong.Flag) (any, error) {
		if value, given := values[flag.Name]; given {
			return fromYAML(flag, &value)
		}
		return nil, nil
	})))
	require.NoError(t, err)
	_, err = parser.Parse(args)
	return got, err
}

func TestValues(t *testing.T) {
	got, err := parse(t, "name: &n 1.10\nnames: [*n, 01]\nlabels: {a: b}\ncount: 1e3\nwait: 2000000000\nspeed:\n", "--at", "2024-03-04 06:00+02:00", "--part-bytes=-1")
	require.NoError(t, err)
	require.Equal(t, flags{
		Wait: 2 * time.Second, At: time.Date(2024, 3, 4, 4, 0, 0, 0, time.UTC), PartBytes: -1, Count: 1000,
		Name: "1.10", Names: []string{"1.10", "01"}, Labels: map[string]string{"a": "b"},
	}, got)
	got, err = parse(t, "", "--wait", "1d", "--part-bytes", "1KiB", "--speed", "2MB")
	require.NoError(t, err)
	require.Equal(t, flags{Wait: 24 * time.Hour, PartBytes: 1024, Speed: 2e6}, got)
}

func TestRefusals(t *testing.T) {
	for file, cause := range map[string]string{
		"wait: 10": "no unit", "at: 04.03.2024": "swapped", "part-bytes: 3GB": "out of range", "speed: -1": "out of range", "speed: 10EB": "too large",
		"count: 1.000": `"1.000"`, "names: [[a]]": "quotation marks", "name: a\n---\nname: b": "no effect",
	} {
		_, err := parse(t, file)
		require.ErrorContains(t, err, cause, file)
	}
	_, err := parse(t, "", "--wait")
	require.ErrorContains(t, err, "expected duration")
}
