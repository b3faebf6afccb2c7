package units

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSizes(t *testing.T) {
	for text, want := range map[string]uint64{
		"0": 0, "010": 10, " 1000 ": 1000, "1GB": 1e9, "1 gb": 1e9, "1G": 1e9, "4TiB": 4 << 40, "4Ti": 4 << 40, "0.5TB": 5e11, ".5TB": 5e11, "5.TB": 5e12,
		"1.1KiB": 1126, "1.125TB": 1125e9, "0.500TB": 5e11, "2.000 kB": 2000, "1,000,000": 1e6, "1.000.000 kB": 1e9, "1\u00a0000\u00a0MB": 1e9, "1'000": 1000,
		"1,024.5 MB": 1024500000, "1.024,5 MB": 1024500000, "1000.0": 1000, "1000,0": 1000, "1e9": 1e9, "1,5E+3": 1500, "12 bytes": 12, "1E": 1e18,
		"18446744073709551615": math.MaxUint64, "1,234": 1234, "1.500GB": 15e8, "2.000 TiB": 2 << 40, "1234567.89": 1234567,
	} {
		got, err := ParseSize(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for text, cause := range map[string]string{
		"0,5TB": "Write decimals with a point: 0.5TB", "1,5 kB": "ambiguous", "1.000": "could be 1 or 1000 bytes", "1.234": "could be 1.234 or 1234 bytes",
		"1,000GB": "could be 1 or 1000GB", "1,500 TiB": "could be 1.5 or 1500 TiB", "1.5": "not a whole number", "0.0001kB": "not a whole number",
		"20EB": "too large", "18446744073709551616": "too large", "": "not a size", "-1": "not a size", "GB": "not a size", ".": "not a size",
		"1 2": "not a size", "1,00,0": "not a size", "5%": "not a size", "1 iB": "not a size", strings.Repeat("1", 2000): "not a size",
	} {
		_, err := ParseSize(text)
		require.ErrorContains(t, err, cause, text)
	}
}

func TestFileSizesAreExact(t *testing.T) {
	for text, want := range map[string]uint64{"7": 7, "7 B": 7, "7.000 B": 7, "1.234 kB": 1234, "1.0e3": 1000} {
		got, err := ParseFileSize(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for text, cause := range map[string]string{
		"12K": "is rounded", "1.234 KiB": "is rounded", "10.486 MB": "--human false", "1.23457E+11": "spreadsheet", "1.23457e+11": "6 digits", "x": "not a size",
		"1,234": "ambiguous", "1.500kB": "ambiguous", "1234567.89": "not a whole number",
	} {
		_, err := ParseFileSize(text)
		require.ErrorContains(t, err, cause, text)
	}
}

func TestDurations(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0": 0, "7d": 168 * time.Hour, "1y": 8760 * time.Hour, "1w1d12h": 204 * time.Hour, "2 Days": 48 * time.Hour, "1h 30min": 90 * time.Minute,
		"1.5d": 36 * time.Hour, ".5h": 30 * time.Minute, "5.s": 5 * time.Second, "+1ms1µs1ns": 1001001, "010s": 10 * time.Second,
	} {
		got, err := ParseDuration(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for text, cause := range map[string]string{
		"3600": "no unit. Write 3600s", "-3d": "negative", "1,5h": "comma", "1M": "minutes or months", "3 months": "months differ", "1x": "the units are",
		"1h30": "not a duration", "": "not a duration", "1.2.3d": "not a duration", "300y": "too long: at most 106751d",
	} {
		_, err := ParseDuration(text)
		require.ErrorContains(t, err, cause, text)
	}
}

func TestTimes(t *testing.T) {
	for want, texts := range map[string][]string{
		"2024-03-04T00:00:00Z":    {"2024-03-04", "2024/3/4", "20240304", "4 Mar 2024", "04-MAR-2024", "March 4, 2024", "2024-03-04 12:00 AM"},
		"2024-03-04T06:00:00Z":    {"2024-03-04 06:00", " 2024-03-04  6:00:00 ", "Mon, 04 Mar 2024 06:00:00 UTC", "1709532000", "2024-03-04t06:00:00z"},
		"2024-03-04T04:00:00Z":    {"2024-03-04T06:00:00+02:00", "2024-03-04 06:00:00+02", "2024-03-04 06:00:00 +0200 EET", "2024-03-03 22:30-05:30"},
		"2024-03-04T06:00:00.25Z": {"2024-03-04T06:00:00.250Z", "1709532000.2500000000"},
		"2024-03-25T18:00:00Z":    {"25.03.2024 18:00", "3/25/2024 6:00 PM"},
		"2024-04-04T00:00:00Z":    {"04.04.2024"},
	} {
		for _, text := range texts {
			got, err := ParseTime(text)
			require.NoError(t, err, text)
			require.Equal(t, want, got.Format(time.RFC3339Nano), text)
		}
	}
	for text, cause := range map[string]string{
		"04.03.2024 06:00:00": "swapped. Write 2024-03-04 or 2024-04-03", "25.03.24": "two digits", "2023-02-29": "no such day", "2024-03-04 24:00": "no such time",
		"2024-03-04 06:00 CST": "names of zones", "45355": "only a number", "": "not a time", "yesterday": "not a time",
	} {
		_, err := ParseTime(text)
		require.ErrorContains(t, err, cause, text)
	}
	east := time.FixedZone("", 2*3600)
	_, err := ParseTimeAt("2024-03-04 06:00", east)
	require.ErrorContains(t, err, "Write 2024-03-04T06:00:00Z or 2024-03-04T06:00:00+02:00")
	_, err = ParseTimeAt("2024-03-04 06:00Z", east)
	require.NoError(t, err)
}

func TestFormats(t *testing.T) {
	for bytes, want := range map[uint64]string{0: "0 bytes", 5e11: "500 GB", 15e11: "1.5 TB", 4 << 40: "4 TiB", 1234567: "1234567 bytes"} {
		require.Equal(t, want, FormatSize(bytes))
	}
	for d, want := range map[time.Duration]string{0: "0s", 90 * time.Minute: "1h30m", 168 * time.Hour: "7d", 25*time.Hour + time.Second: "1d1h1s"} {
		require.Equal(t, want, FormatDuration(d))
	}
}

func TestClusterSetting(t *testing.T) {
	for given, want := range map[[2]string]string{{"lost-grace", "7d"}: "168h", {"history", "90m"}: "90m", {"name-schema", "7d"}: "7d"} {
		got, err := ClusterSetting(given[0], given[1])
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	_, err := ClusterSetting("lost-grace", "7")
	require.ErrorContains(t, err, "no unit")
}

// FuzzUnits checks that what is accepted comes back from the text that shows it.
func FuzzUnits(f *testing.F) {
	for _, seed := range []string{"1.5 TiB", "1,024.5kB", "1w0.5s", "2024-03-04 06:00+02"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if size, err := ParseSize(text); err == nil {
			again, err := ParseSize(FormatSize(size))
			require.NoError(t, err)
			require.Equal(t, size, again)
		}
		if d, err := ParseDuration(text); err == nil {
			again, err := ParseDuration(FormatDuration(d))
			require.NoError(t, err)
			require.Equal(t, d, again)
		}
		got, err := ParseTime(text)
		if want, strict := time.Parse(time.RFC3339, text); err == nil && strict == nil {
			require.True(t, want.Equal(got), "%v", got)
		}
	})
}

func TestLocalDates(t *testing.T) {
	for _, text := range []string{"04.03.2024", "13/05/2024", "5/13/24", "04.03.24", "13 May 2024", "2024/05/13", "13.05.2024 06:00"} {
		require.True(t, IsLocalDate(text), text)
	}
	for _, text := range []string{"", "2024-05-13", "2024-05-13 06:00:00", "20240513", "1.2.10", "sample 12", "10.0.0.1"} {
		require.False(t, IsLocalDate(text), text)
	}
}
