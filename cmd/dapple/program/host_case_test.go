package program

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/node"
)

// newWithCapitals returns a laboratory with the files lab:a and lab:b at two RSEs whose hosts have capitals.
func newWithCapitals(t *testing.T) *laboratory {
	t.Helper()
	l := newLaboratory(t, nil)
	l.prints("scope add lab")
	l.prints("rse add FREE --non-deterministic --protocol https://SE01.example.org:443/data")
	l.prints("rse add FIXED --protocol davs://SE02.example.org:443/data")
	l.prints("replica add FREE lab:a 1 --pfn https://SE01.example.org:443/data/A")
	l.prints("replica add FIXED lab:b 1")
	return l
}

func TestURLFindsItsReplicaWhateverTheCaseOfItsHost(t *testing.T) {
	l := newWithCapitals(t)
	fixed := strings.TrimSpace(l.printsArgs("replica", "list", "lab:b", "-o", "{{index .rses.FIXED 0}}"))

	for link, name := range map[string]string{
		"https://se01.example.org:443/data/A": "a",
		"https://se01.EXAMPLE.org/data/A":     "a",
		strings.ToLower(fixed):                "b",
		strings.Replace(fixed, "davs://SE02.example.org:443", "https://se02.example.org", 1): "b",
	} {
		var found map[string]struct{ Name string }
		body := map[string]any{"pfns": []string{link}, "rse": nil}
		require.NoError(t, l.rootClient().Call(t.Context(), http.MethodPost, []string{"replicas", "dids"}, body, &found), link)
		assert.Equal(t, name, found[link].Name, link)
	}

	code, _, _ := l.run("replica bad --reason gone https://se01.example.org:443/data/a")
	assert.NotZero(t, code, "the case of a path matters")

	l.prints("replica bad --reason gone https://se01.example.org:443/data/A")
	l.prints("replica bad --reason gone " + strings.ToLower(fixed))
	assert.ElementsMatch(t, []string{"a", "b"}, strings.Fields(l.prints("replica list-bad -o {{.name}}")))
}

func TestApplyIgnoresTheCaseOfAHost(t *testing.T) {
	l := newWithCapitals(t)
	fixed := strings.TrimSpace(l.printsArgs("replica", "list", "lab:b", "-o", "{{index .rses.FIXED 0}}"))

	for _, words := range []string{
		"replica add FREE lab:c 1 --pfn https://se01.example.org:443/data/C",
		"replica add FIXED lab:b 1 --pfn " + strings.ToLower(fixed),
		"rse delete-protocol FIXED davs://se02.example.org:443",
	} {
		code, _, problem := l.run(words)
		assert.Zero(t, code, "%s: %s", words, problem)
	}

	l.prints("rse set-protocol FREE https://se01.example.org:443/data --read 2")
	assert.Equal(t, 1, strings.Count(l.prints("rse protocols FREE"), "example.org"))

	twin := map[string]any{"hostname": "se01.example.org", "port": 443, "prefix": "/other", "impl": "a.b"}
	err := l.rootClient().Call(t.Context(), http.MethodPost, []string{"rses", "FREE", "protocols", "https"}, twin, nil)
	assert.Error(t, err)
}

// An old log must replay to the same state.
func TestApplyMindsTheCaseOfAHostBelowLevel20(t *testing.T) {
	l := newLaboratory(t, nil, func(cfg *node.Config) { cfg.FeatureLevel, cfg.ServeOldLevels = new(uint64(kv.Level19)), true })
	api, ctx := l.rootClient(), t.Context()
	post := func(body map[string]any, path ...string) error {
		return api.Call(ctx, http.MethodPost, path, body, nil)
	}
	addProtocol := func(host, prefix string) error {
		return post(map[string]any{"hostname": host, "port": 443, "prefix": prefix, "impl": "a.b"}, "rses", "FREE", "protocols", "https")
	}
	register := func(name, host string) error {
		return api.AddReplicas(ctx, "FREE", []client.NewFile{{Scope: "lab", Name: name, Bytes: 1, PFN: "https://" + host + ":443/data/" + name}})
	}
	require.NoError(t, api.AddScope(ctx, "root", "lab"))
	require.NoError(t, post(map[string]any{"deterministic": false}, "rses", "FREE"))
	require.NoError(t, addProtocol("SE01.example.org", "/data"))

	assert.NoError(t, register("a", "SE01.example.org"))
	assert.Error(t, register("b", "se01.example.org"))
	assert.Error(t, api.Call(ctx, http.MethodDelete, []string{"rses", "FREE", "protocols", "https", "se01.example.org", "443"}, nil, nil))
	assert.NoError(t, addProtocol("se01.example.org", "/other"))
}
