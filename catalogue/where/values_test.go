package where

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTimesOfBuiltInKeys(t *testing.T) {
	for text, want := range map[string]string{
		"created_at>25.03.2024": "2024-03-25T00:00:00Z", "eol_at.lt=4 Mar 2024": "2024-03-04T00:00:00Z",
		"created_after=2024-03-25 17:00+02:00": "2024-03-25T15:00:00Z", "created_at>2024-03-04": "2024-03-04",
		"eol_at=None": "None", "eol_at=*": "*", "day=25.03.2024": "25.03.2024",
	} {
		c, err := Parse(text)
		require.NoError(t, err, text)
		require.Equal(t, want, c.Value, text)
		require.Empty(t, c.Doubt(), text)
	}
}

func TestDoubtNamesTheCause(t *testing.T) {
	for text, cause := range map[string]string{
		"bytes>1.000": "ambiguous", "bytes>1,5kB": "ambiguous", "created_at>04.03.2024": "day and month",
		"created_at=2024-03-04": "midnight", "temp=12,5": "with a point", `name="rat"`: "quotation marks",
		"organism=rat and temp>1": "separately", "temp>0,temp<20": "separately", "a=1 b=2": "separately",
	} {
		c, err := Parse(text)
		require.NoError(t, err, text)
		require.Contains(t, c.Doubt(), cause, text)
	}
	for _, text := range []string{"organism=house mouse", "url=https://h/p?q=1&r=2", "bytes=None", "bytes>1000", "runs=1,2,3"} {
		c, err := Parse(text)
		require.NoError(t, err, text)
		require.Empty(t, c.Doubt(), text)
	}
}
