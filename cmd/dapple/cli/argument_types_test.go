package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestSettings(t *testing.T) {
	for text, want := range map[string]any{
		"k=7": json.Number("7"), "k=1.50": json.Number("1.50"), "k=true": true, "k=null": nil, "k=": "", "k=a=b": "a=b",
		"k=7 days": "7 days", `k={"a":1}`: `{"a":1}`, "k=0cc737eb": "0cc737eb",
	} {
		var s Setting
		require.NoError(t, s.UnmarshalText([]byte(text)))
		require.Equal(t, Setting{"k", want, text[len("k="):]}, s, text)
	}
	for _, text := range []string{"k", "=v", ""} {
		require.Error(t, new(Setting).UnmarshalText([]byte(text)), text)
	}
}

func TestDIDNames(t *testing.T) {
	var d DIDName
	require.NoError(t, d.UnmarshalText([]byte("s:a/b:c")))
	require.Equal(t, DIDName{Scope: "s", Name: "a/b:c"}, d)
	for _, text := range []string{"s", "s:", ":n", ""} {
		require.ErrorContains(t, d.UnmarshalText([]byte(text)), "is not SCOPE:NAME", text)
	}
}

// The node's message stands alone unless a command has said more.
func TestExplain(t *testing.T) {
	for status, code := range map[int]int{400: ExitFailure, 404: ExitNotFound, 409: ExitConflict, 503: ExitBusy} {
		answered := &client.Error{Status: status, Class: "SomeError", Message: "no such thing"}
		err := ExplainError(fmt.Errorf("GET /x: %w", answered))
		require.EqualError(t, err, "no such thing")
		require.Equal(t, err, ExplainError(err))
		var exit *exitError
		require.ErrorAs(t, err, &exit)
		require.Equal(t, code, exit.ExitCode())
		require.ErrorContains(t, ExplainError(fmt.Errorf("only root may do that: %w", fmt.Errorf("GET /x: %w", answered))), "only root may do that: GET /x: SomeError")
	}
	other := errors.New("no such file")
	require.Equal(t, other, ExplainError(other))
}

// A node that does not answer is named, without the request. Scripts try again later, unless that cannot help.
func TestExplainNoAnswer(t *testing.T) {
	testrun.Slow(t)
	tls := httptest.NewTLSServer(http.NotFoundHandler())
	defer tls.Close()
	gone := httptest.NewServer(http.NotFoundHandler())
	gone.Close()
	for _, c := range []struct {
		url, want string
		code      int
	}{
		{gone.URL, "cannot reach " + gone.URL + ": dial tcp", ExitBusy},
		{tls.URL, "cannot reach " + tls.URL + ": tls: failed to verify certificate", ExitFailure},
	} {
		api, err := client.New(client.Config{URLs: []string{c.url}, User: "u", Password: "p"})
		require.NoError(t, err)
		defer api.Close()
		_, err = api.Whoami(t.Context())
		require.Equal(t, err, ExplainError(err, "http://storage.example.org"), "errors of other servers stay as they are")
		err = ExplainError(err, c.url)
		require.ErrorContains(t, err, c.want)
		require.NotContains(t, err.Error(), "auth/userpass")
		code := ExitFailure
		if exit, ok := errors.AsType[*exitError](err); ok {
			code = exit.ExitCode()
		}
		require.Equal(t, c.code, code)
	}
}

// A long table is aligned in blocks, and its lines do not end in spaces.
func TestTable(t *testing.T) {
	var out strings.Builder
	items := make([]string, tableBlock+10)
	items[0] = "a long one"
	err := PrintList(&Streams{Out: &out}, &Format{}, Each(items),
		Col("TEXT", func(s *string) string { return *s + "." }), Col("NONE", func(*string) string { return "" }))
	require.NoError(t, err)
	lines := strings.Split(out.String(), "\n")
	require.Len(t, lines, len(items)+2)
	require.Equal(t, []string{"TEXT         NONE", "a long one."}, lines[:2])
}

// A cell without text keeps its place, also at the end of a row.
func TestEmptyCells(t *testing.T) {
	var out strings.Builder
	rows := [][]string{{"f1", "1000000", ""}, {"f2", "10", "0cc737eb"}}
	require.NoError(t, PrintList(&Streams{Out: &out}, &Format{}, Each(rows),
		Col("NAME", func(r *[]string) string { return (*r)[0] }), Col("BYTES", func(r *[]string) string { return (*r)[1] }),
		Col("ADLER32", func(r *[]string) string { return (*r)[2] })))
	require.Equal(t, "NAME  BYTES    ADLER32\nf1    1000000\nf2    10       0cc737eb\n", out.String())
}

// Colours must not shift the columns: all of them have the same length.
func TestColours(t *testing.T) {
	for _, cell := range []string{"OK", "REPLICATING", "STUCK", "text"} {
		require.Len(t, colourOf(cell), len(plain), cell)
	}
	var out strings.Builder
	table := newTable(&Streams{Out: &out})
	table.colours = true
	require.NoError(t, table.addRow([]string{"FAILED", "X"}))
	require.NoError(t, table.addRow([]string{"STUCK", "x"}))
	require.NoError(t, table.addRow([]string{"OK", "x"}))
	require.NoError(t, table.flush())
	require.Equal(t, plain+"FAILED\x1b[0m  "+plain+"X\x1b[0m\n"+ // a title is not a state
		red+"STUCK\x1b[0m   "+plain+"x\x1b[0m\n"+green+"OK\x1b[0m      "+plain+"x\x1b[0m\n", out.String())
}

// A template prints whole lines or nothing, and is not mistaken for the name of a format.
func TestTemplates(t *testing.T) {
	for template, want := range map[string]string{"json": "give --json", "{{.a}} {{.b}}": "--json shows the keys", "{{": "unclosed action"} {
		var out strings.Builder
		err := PrintList(&Streams{Out: &out}, &Format{Output: template}, Each([]map[string]int{{"a": 1}}))
		require.ErrorContains(t, err, want)
		require.Empty(t, out.String())
	}
}

func TestDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0": 0, "0s": 0, "250ms": 250 * time.Millisecond, "90m": 90 * time.Minute, "720h": 720 * time.Hour,
		"1y": 8760 * time.Hour, "3d": 72 * time.Hour, "2w": 14 * 24 * time.Hour, "1w1d12h": 204 * time.Hour, "1.5d": 36 * time.Hour, "106751d": 106751 * 24 * time.Hour,
	} {
		var d Duration
		require.NoError(t, d.UnmarshalText([]byte(text)))
		require.Equal(t, want, time.Duration(d), text)
	}
	for _, text := range []string{"", "3", "d", "3M", "1,5d", "-3d", "1.2.3d", ".d", "1e3d", "d3"} {
		require.ErrorContains(t, new(Duration).UnmarshalText([]byte(text)), "is not a duration such as 12h, 3d or 2w", text)
	}
	for _, text := range []string{"106752d", "15251w", "9999999h", "106751d24h", strings.Repeat("9", 400) + "d"} {
		require.ErrorContains(t, new(Duration).UnmarshalText([]byte(text)), "is too long: at most 106751d", text)
	}
}

func TestAmbiguousSizesAreRefused(t *testing.T) {
	for text, cause := range map[string]string{"0,5TB": "ambiguous", "1,5kB": "ambiguous", "1.000": "ambiguous", "1.5": "whole number", "10EB": "too large"} {
		require.ErrorContains(t, new(ByteSize).UnmarshalText([]byte(text)), cause, text)
	}
}
