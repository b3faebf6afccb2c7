package program

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// An application without rules sees its quota fill up, and may fill it exactly.
func TestUsedSpaceIsWhatTheQuotaCheckCounts(t *testing.T) {
	s := newTwoSites(t)
	app := s.as("app", "app", strings.TrimSpace(s.prints("account add-application app NORTH --quota 1000")))
	register := func(name string, bytes uint64) error {
		return app.AddReplicas(t.Context(), "NORTH", []client.NewFile{{Scope: "app", Name: name, Bytes: bytes}})
	}
	require.NoError(t, register("ruled", 100))
	_, err := app.AddRules(t.Context(), []client.DIDName{{Scope: "app", Name: "ruled"}}, client.NewRule{Account: "app", Copies: 1, RSEExpression: "NORTH"})
	require.NoError(t, err)
	require.Equal(t, "RSE FILES USED LIMIT\nNORTH 1 100 B 1.0 kB\n", s.prints("usage app"))
	require.Error(t, register("plain", 901))
	require.NoError(t, register("plain", 900))
	require.Error(t, register("more", 1))

	for _, words := range []string{"usage app", "rse accounts NORTH", "report usage"} {
		require.Contains(t, s.prints(words), "FILES USED LIMIT WITHOUT RULE TOTAL USED\n", words)
		require.Contains(t, s.prints(words), " 1 100 B 1.0 kB 900 B 1.0 kB\n", words)
		require.Contains(t, s.prints(words+" --json"), `"bytes_unlocked":900`, words)
	}
	require.Equal(t, "account,rse,files,bytes,bytes_limit,bytes_unlocked\napp,NORTH,1,100,1000,900\n", s.prints("report usage --csv"))

	t.Setenv("NO_COLOR", "1")
	terminal, screen := openTerminal(t)
	for words, want := range map[string]string{
		"usage app":        "RSE USED LIMIT REGISTERED IN RULES FILES IN RULES NORTH 1.0 kB 1.0 kB 900 B 100 B 1",
		"account show app": "usage: NORTH: 1.0 kB of 1.0 kB (900 B registered, 100 B in rules)",
		"account list":     "ACCOUNT TYPE ADMIN EMAIL app SERVICE no",
	} {
		require.Zero(t, run(t.Context(), strings.Fields(words), terminal, io.Discard))
		_, err := terminal.WriteString("\x00")
		require.NoError(t, err)
		shown, err := screen.ReadString(0)
		require.NoError(t, err)
		require.Contains(t, strings.Join(strings.Fields(shown), " "), want)
	}

	_, err = app.AddRules(t.Context(), []client.DIDName{{Scope: "app", Name: "plain"}}, client.NewRule{Account: "app", Copies: 1, RSEExpression: "NORTH"})
	require.NoError(t, err)
	require.Equal(t, "RSE FILES USED LIMIT\nNORTH 2 1.0 kB 1.0 kB\n", s.prints("usage app"))
}
