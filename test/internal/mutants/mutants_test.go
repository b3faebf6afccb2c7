package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func requirePatch(t *testing.T) {
	t.Helper()
	if _, err := exec.LookPath("patch"); err != nil {
		t.Skip("SKIP: patch is not installed (Debian: patch)")
	}
}

// TestMutantsFitTheCode notices a stale patch without compiling it.
func TestMutantsFitTheCode(t *testing.T) {
	requirePatch(t)
	t.Chdir("../../..")
	for name, s := range suites {
		mutants, err := s.readMutants(nil)
		require.NoError(t, err)
		require.NotEmpty(t, mutants, name)
		for _, m := range mutants {
			t.Run(name+"/"+m.name, func(t *testing.T) {
				copies, err := m.apply(t.Context(), t.TempDir())
				require.NoError(t, err)
				require.NotEmpty(t, copies)
			})
		}
	}
}

// TestVerdicts plants bugs in a module whose only test reports a wrong sum.
func TestVerdicts(t *testing.T) {
	testrun.Slow(t)
	requirePatch(t)
	t.Chdir(t.TempDir())
	require.NoError(t, os.MkdirAll("sum/testdata/mutants", 0o700))
	for name, text := range map[string]string{
		"go.mod":     "module example\n",
		"sum/sum.go": "package sum\nconst sum = 1 + 1\n",
		"sum/sum_test.go": `package sum
			import "testing"
			func TestSum(t *testing.T) { t.Log("even:", sum%2 == 0); if sum != 2 { t.Error("wrong: sum") } }`,
	} {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}
	s := &suite{folder: "sum", flags: []string{"-test.v"}, report: "wrong: (?:%s)", unchanged: `even: \w+`}
	for _, c := range []struct{ name, header, from, to, fault string }{
		{"caught", "check: sum", "1 + 1", "1 - 1", ""},
		{"side-effect", "check: sum", "1 + 1", "3", "the mutant has changed"},
		{"harmless", "check: sum", "1 + 1", "2", "not caught"},
		{"one-of-two-checks", "check: sum\ncheck: product", "1 + 1", "1 - 1", "not caught"},
		{"other-test", "check: sum\nrun: TestProduct", "1 + 1", "1 - 1", "not caught"},
		{"broken", "check: sum", "1 + 1", "1 +", "compile"},
		{"stale", "check: sum", "2 + 2", "1 - 1", "the code has changed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			patch := c.header + "\n\n--- a/sum/sum.go\n+++ b/sum/sum.go\n@@ -2 +2 @@\n-const sum = " + c.from + "\n+const sum = " + c.to + "\n"
			require.NoError(t, os.WriteFile(filepath.Join("sum/testdata/mutants", c.name+".patch"), []byte(patch), 0o600))
			mutants, err := s.readMutants([]string{c.name})
			require.NoError(t, err)
			report, err := s.try(t.Context(), mutants[0])
			if c.fault != "" {
				require.ErrorContains(t, err, c.fault)
				return
			}
			require.NoError(t, err)
			require.Contains(t, report, "wrong: sum")
		})
	}
	_, err := s.readMutants([]string{"unknown"})
	require.ErrorIs(t, err, os.ErrNotExist)
	require.ErrorContains(t, run(t.Context(), []string{"unknown"}), "usage")
}
