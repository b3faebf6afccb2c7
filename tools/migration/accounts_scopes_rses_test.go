package migration

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// newSource returns a client of a server that gives one answer to all requests.
func newSource(t *testing.T, answer string) *client.Client {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, answer) }))
	t.Cleanup(server.Close)
	source, err := client.New(client.Config{URLs: []string{server.URL}, Token: "t"})
	require.NoError(t, err)
	t.Cleanup(source.Close)
	return source
}

// A Rucio may have attributes without a value, which the target would refuse in each run.
func TestAttributesWithoutValue(t *testing.T) {
	t.Parallel()
	attributes, err := listRSEAttributes(t.Context(), &run{}, newSource(t, `{"DISK": true, "tier": 1, "none": null}`), "DISK")
	require.NoError(t, err)
	attributes = slices.DeleteFunc(attributes, func(a reference) bool { return a.implied || a.leftOut != "" })
	require.Len(t, attributes, 1)
	require.Equal(t, "DISK tier", attributes[0].name)
}

// A site may have SRM protocols whose web service has an empty path, or none since an update.
func TestSRMWithoutWebService(t *testing.T) {
	t.Parallel()
	p := pair{newSite(t), newSite(t)}
	for rse, attributes := range map[string]any{
		"EMPTY": map[string]string{"web_service_path": ""}, "NONE": nil, "TOKEN": map[string]string{"space_token": "DISK"},
	} {
		require.NoError(t, p.source.AddRSE(t.Context(), rse, client.RSESettings{}))
		require.NoError(t, p.source.Call(t.Context(), "POST", []string{"rses", rse, "protocols", "srm"}, map[string]any{
			"hostname": "h", "port": 8443, "prefix": "/pnfs", "impl": "rucio.rse.protocols.gfal.Default",
			"extended_attributes": map[string]string{"web_service_path": ""},
		}, nil))
		require.NoError(t, p.source.Call(t.Context(), "PUT", []string{"rses", rse, "protocols", "srm", "h", "8443"},
			map[string]any{"extended_attributes": attributes}, nil))
	}
	require.EqualValues(t, 3, p.copied(t)["protocol"].Added)
	require.Empty(t, p.copied(t))
}

// Rucio keeps an empty object of extended attributes, and a target with none would differ in each run.
func TestProtocolWithEmptyAttributes(t *testing.T) {
	t.Parallel()
	var values []string
	for _, attributes := range []string{"{}", "null"} {
		source := newSource(t, `{"protocols": [{"scheme": "davs", "hostname": "h", "extended_attributes": `+attributes+`}]}`)
		protocols, err := listProtocols(t.Context(), &run{}, source, "DISK")
		require.NoError(t, err)
		require.Len(t, protocols, 1)
		values = append(values, protocols[0].value)
	}
	require.Equal(t, values[1], values[0])
}

// Rucio lists limits at deleted RSEs, which the target would refuse in each run.
func TestLimitsAtDeletedRSEs(t *testing.T) {
	t.Parallel()
	source := newSource(t, `{"DISK": 5, "GONE": 7}`)
	r := &run{owners: owners{rses: []string{"DISK"}}, source: source}
	limits, err := listAccountLimits(t.Context(), r, source, "alice")
	require.NoError(t, err)
	limits = slices.DeleteFunc(limits, func(l reference) bool { return l.leftOut != "" })
	require.Len(t, limits, 1)
	require.Equal(t, "alice at DISK", limits[0].name)
}

// Lists leave out accounts that are suspended or deleted. Their scopes and rules are copied all the same.
func TestFormerAccounts(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	for name, end := range map[string]func(*client.Client) error{
		"suspended": func(c *client.Client) error {
			return c.Call(t.Context(), "PUT", []string{"accounts", "alice"}, map[string]string{"status": "SUSPENDED"}, nil)
		},
		"deleted": func(c *client.Client) error {
			return c.Call(t.Context(), "DELETE", []string{"accounts", "alice"}, nil, nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := pair{newSite(t), newSite(t)}
			fill(t, p.source)
			require.NoError(t, end(p.source))
			counts := p.copied(t)
			require.EqualValues(t, 1, counts["scope"].Added)
			require.EqualValues(t, 1, counts[kindRule].Added)
			require.Empty(t, p.copied(t), "the second run has nothing to do")
			alice, err := p.target.GetAccount(t.Context(), "alice")
			require.NoError(t, err)
			require.Equal(t, client.Account{Account: "alice", Type: "USER", Status: "SUSPENDED", Email: "alice@example.org"}, alice)

			// A rule that is new at the source finds the account as well.
			rule := all(t, p.source.RulesOf(t.Context(), did("set")))[0]
			require.Equal(t, "alice", rule.Account)
			ended := all(t, p.target.RulesOf(t.Context(), did("set")))[0]
			past := -time.Second
			require.NoError(t, p.target.UpdateRule(t.Context(), ended.ID, client.RuleUpdate{Lifetime: &past}))
			require.EqualValues(t, 1, p.copied(t)[kindRule].Added)
		})
	}
}

func TestTargetKeepsItsStrongerProtection(t *testing.T) {
	t.Parallel()
	p := pair{newSite(t), newSite(t)}
	for api, rses := range map[*client.Client]map[string]map[string]any{
		p.source: {"WEAKER": {"keep_last_copies": false, "trash_days": "7"}, "STRONGER": {"keep_last_copies": true, "trash_days": "30"}},
		p.target: {"WEAKER": {"keep_last_copies": true, "trash_days": "30"}, "STRONGER": {"keep_last_copies": false, "trash_days": "7"}},
	} {
		for rse, attributes := range rses {
			require.NoError(t, api.AddRSE(t.Context(), rse, client.RSESettings{}))
			for key, value := range attributes {
				require.NoError(t, api.Call(t.Context(), "POST", []string{"rses", rse, "attr", key}, map[string]any{"value": value}, nil))
			}
		}
	}

	report, err := Copy(t.Context(), p.config(t))

	require.NoError(t, err)
	for _, rse := range []string{"WEAKER", "STRONGER"} {
		attributes, err := p.target.RSEAttributes(t.Context(), rse)
		require.NoError(t, err)
		require.Equal(t, "true 30", fmt.Sprint(attributes["keep_last_copies"], " ", attributes["trash_days"]), rse)
	}
	require.Contains(t, fmt.Sprint(report.Changed), "protects stored files better")
	p.requireEqual(t)
}
