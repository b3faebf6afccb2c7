package where

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParse(t *testing.T) {
	for text, want := range map[string][2]string{
		"a=b": {"a", "b"}, "a = b": {"a", "b"}, "a= b": {"a", " b"}, "a=x>y": {"a", "x>y"}, "a=1,5": {"a", "1,5"}, "a=": {"a", ""},
		"a!=b": {"a.ne", "b"}, "a< 1": {"a.lt", "1"}, "a<=1": {"a.lte", "1"}, "a>1.5": {"a.gt", "1.5"}, "a >= 1": {"a.gte", "1"},
		"bytes<1kB": {"bytes.lt", "1000"}, "bytes.gt=2 KiB": {"bytes.gt", "2048"}, "bytes>1.5": {"bytes.gt", "1.5"}, "a<1kB": {"a.lt", "1kB"},
	} {
		c, err := Parse(text)
		require.NoError(t, err, text)
		require.Equal(t, want, [2]string{c.Filter(), c.Value}, text)
	}
	for text, cause := range map[string]string{
		"a": "is not KEY=VALUE", ">=1": "is not KEY=VALUE", "a>": "no value", "a<>1": "unknown operator", "a>=10,5": "comma",
	} {
		_, err := Parse(text)
		require.ErrorContains(t, err, cause, text)
	}
}

func TestDoubt(t *testing.T) {
	for text, doubted := range map[string]bool{
		"a>10C": true, "a.gt=10C": true, "a<04.03.2024": true, "a>2024-03-04 06:00 CET": true, "version<9": true, `a>"2024-03-04 06:00"`: true,
		"a>May 13, 2024": false, "a>2024-03-04 06:00": false, "a>2024-03-04_run2": false, `version<"9"`: false, "version=9": false, "bytes<9": false,
		"a=10C": false, "a>-1e3": false, "a>2024-03-04": false, "a>2024-03": false, "a>b": false, "bytes>1kB": false,
		"a==1": true, "a=>1": true, "a= 1": true, "a=1": false, "a=": false, "a>=1": false,
	} {
		c, err := Parse(text)
		require.NoError(t, err)
		require.Equal(t, doubted, c.Doubt() != "", text)
	}
}

func TestParseLine(t *testing.T) {
	for line, want := range map[string][]Condition{
		" organism=house mouse temp >= 10 ": {{"organism", "=", "house mouse"}, {"temp", ">=", "10"}},
		`v='1.1' name="7" n>"9"`:            {{"v", "=", `"1.1"`}, {"name", "=", "7"}, {"n", ">", "9"}},
		"a>1 AND a<5":                       {{"a", ">", "1"}, {"a", "<", "5"}},
		`note="x y=z" url=https://h/p?q=1`:  {{"note", "=", "x y=z"}, {"url", "=", "https://h/p?q=1"}},
		"day<2024-03-04 06:00:00":           {{"day", "<", "2024-03-04 06:00:00"}},
		"bytes>1kB":                         {{"bytes", ">", "1000"}},
		"ttbar":                             nil,
		"lab:year=2024":                     nil,
		"*year=2024*":                       nil,
		"srm://h/v2?SFN=/f":                 nil,
	} {
		got, err := ParseLine(line)
		require.NoError(t, err, line)
		require.Equal(t, want, got, line)
	}
	for line, cause := range map[string]string{`a="x" y`: `"y" is not KEY=VALUE`, "a=1 b>1,5": "comma"} {
		_, err := ParseLine(line)
		require.ErrorContains(t, err, cause, line)
	}
}
