package program

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

func TestSettingsWithoutEffectAreNamed(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	file := filepath.Join(t.TempDir(), "rses.json")
	require.NoError(t, os.WriteFile(file, []byte(`{"rses": {"CMS": {"availability": "6", "limits": {"MinFreeSpace": "10"},
		"attributes": {"fts": "https://fts.example", "site": "X"},
		"protocols": [{"scheme": "davs", "hostname": "se.example", "port": "443", "prefix": "/d", "impl": "rucio.rse.protocols.gfal.Default",
			"domains": {"wan": {"read": 1}}, "extended_attributes": {"tfc": [{"proto": "davs"}]}}]}}}`), 0o600))
	for _, step := range [][]string{
		{"rse import --dry-run " + file, "fts", "tfc"},
		{"rse import " + file, "fts", "tfc"},
		{"rse show CMS", "fts", "tfc"},
		{"rse show CMS --json", "fts", "tfc"},
		{"rse attribute CMS", "fts"},
		{"rse attribute CMS use_ipv4=true site=Y", "use_ipv4"},
		{"rse attribute CMS keep-last-copies=true", "keep-last-copies"},
	} {
		code, out, problem := u.run(step[0])
		require.Zero(t, code, problem)
		for _, key := range step[1:] {
			require.Contains(t, problem, "attribute "+key+" has no effect", step[0])
		}
		require.NotContains(t, problem, "attribute site", step[0])
		require.NotContains(t, out, "no effect", step[0])
	}
}
