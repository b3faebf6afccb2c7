package where

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

var tokyo = time.FixedZone("JST", 9*60*60)

// refusals returns the errors of both searches for a condition.
func refusals(argument string, clock *time.Location) []error {
	_, ofSearch := ForSearch(argument, clock)
	_, ofFiles := ForFiles([]string{argument}, clock)
	return []error{ofSearch, ofFiles}
}

func TestDoubtfulConditionsAreRefused(t *testing.T) {
	for argument, remedy := range map[string]string{
		"taken>01/03/2026": `'taken>"01/03/2026"'`, "temp>10C": `'temp>"10C"'`, "a==1": `'a="=1"'`, "temp=12,5": "with a point",
		"a=1 b=2": "separately", `a="x" b="y"`: "separately", "bytes>1.000": "ambiguous", "created_at=2024-03-04": "T00:00:00Z",
		"created_at>2024-03-04 06:00": "+09:00", "created_after=2024-03-04T06:00:00": "+09:00", "updated_at.lt=4 Mar 2024 6:00 PM": "+09:00",
	} {
		for _, err := range refusals(argument, tokyo) {
			assert.ErrorContains(t, err, remedy, argument)
		}
	}
}

func TestClearConditionsAreAccepted(t *testing.T) {
	for _, argument := range []string{
		`taken>"01/03/2026"`, `temp>"10C"`, `a="=1"`, `temp="12,5"`, `a="1 b=2"`, `t<"20260103"`, "t<20260103", "name>2026/run1",
		"taken=01/03/2026", "taken>2026-03-01 12:00", "created_at=2024-03-04T00:00:00Z", "created_at>2024-03-04", "created_at>Tue 5 MAR 2024",
		"created_at>2024-03-04 06:00+09:00", "eol_at=None", "organism=house mouse",
	} {
		for _, err := range refusals(argument, tokyo) {
			assert.NoError(t, err, argument)
		}
	}

	for _, err := range refusals("created_at>2024-03-04 06:00", time.UTC) {
		assert.NoError(t, err)
	}
}

func TestSearchRefusesQuotationMarksThatItWouldMisread(t *testing.T) {
	for _, argument := range []string{`account="joe"`, `taken>"2026-03-01 12:00"`} {
		errs := refusals(argument, time.UTC)
		assert.ErrorContains(t, errs[0], "quotation marks", argument)
		assert.NoError(t, errs[1], argument)
	}
}

func TestBoundsInJSONMustNotOnlyLookLikeTimes(t *testing.T) {
	for object, remedy := range map[string]string{`{"t.lt": "20260103"}`: "2026-01-03", `{"t.gt": "05.04.2025"}`: `'t>"05.04.2025"'`} {
		_, err := ForFiles([]string{object}, time.UTC)
		assert.ErrorContains(t, err, remedy, object)
	}

	for _, object := range []string{
		`{"t.lt": 20260103}`, `{"t": "20260103"}`, `{"t": "05.04.2025"}`, `{"t.lt": "20261303"}`, `{"name.lt": "20260103"}`, `{"name.lt": "05.04.2025"}`,
	} {
		_, err := ForFiles([]string{object}, time.UTC)
		assert.NoError(t, err, object)
	}
}

func TestJSONIsRefusedLikeOtherConditions(t *testing.T) {
	for object, remedy := range map[string]string{
		`{"created_at.gte": "2030-01-01 12:00:00"}`: "+09:00", `{"bytes>": 1}`: `"bytes.gt"`, `{"t <= ": 1}`: `"t.lte"`,
	} {
		_, err := ForFiles([]string{object}, tokyo)
		assert.ErrorContains(t, err, remedy, object)
	}

	_, err := ForFiles([]string{`{"created_at.gte": "2030-01-01T12:00:00Z", "taken": "2030-01-01 12:00", "a>.in": [1]}`}, tokyo)
	assert.NoError(t, err)
}
