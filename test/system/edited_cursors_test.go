package system

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

// cursorCluster is three nodes with something to list everywhere.
type cursorCluster struct {
	t *testing.T
	// nodes has root's client of each node. leader and follower are two of them.
	nodes            []*client
	leader, follower *client
	// user is an ordinary account's client of the follower.
	user *client
	// changes counts the calls of emptyCaches.
	changes int
}

func newCursorCluster(t *testing.T) *cursorCluster {
	t.Helper()
	started := testcluster.Start(t, 3, withPassword)
	c := &cursorCluster{t: t, nodes: clientsOf(t, started)}

	leader, err := testnode.AwaitLeader(t.Context(), c.nodes[0].token, started.URLs())
	require.NoError(t, err)
	c.leader, c.follower = c.nodes[leader], c.nodes[(leader+1)%len(c.nodes)]

	fillPages(t, c.leader)
	for _, rse := range []string{"ONE", "TWO", "THREE"} {
		c.leader.must(t, "POST", "/accounts/root/limits/local/"+rse, map[string]any{"bytes": -1}, 201)
	}
	identity := map[string]any{"identity": rootUser, "authtype": "USERPASS", "email": "x@example.org", "password": rootPassword}
	c.leader.must(t, "POST", "/accounts/ann/identities", identity, 201)

	c.user = newClient(c.follower.base, "")
	for _, one := range append(slices.Clone(c.nodes), c.user) { // redirects lead to storages
		one.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	}

	c.user.token, err = testnode.LogIn(t.Context(), c.user.http, c.user.base, "ann", rootUser)
	require.NoError(t, err)
	return c
}

// emptyCaches changes reference data, so that the next request at each node computes its own values.
func (c *cursorCluster) emptyCaches() {
	c.changes++
	c.leader.must(c.t, "PUT", "/accounts/bob", map[string]any{"email": fmt.Sprintf("bob%d@example.org", c.changes)}, 200)
}

// addRule adds a rule for a new file. The file is at ONE, which is the first RSE in the order of names, so the rule
// needs a transfer only at a node that has overlooked ONE.
func (c *cursorCluster) addRule(name, expression string) {
	c.leader.must(c.t, "POST", "/replicas", registration("ONE", "page", name), 201)
	rule := map[string]any{"dids": pageFiles([]string{name}, false), "account": "root", "copies": 1, "rse_expression": expression}
	c.leader.must(c.t, "POST", "/rules", rule, 201)
}

func (c *cursorCluster) requireEqualDigests() {
	type response struct {
		Index  uint64 `json:"index"`
		Digest string `json:"digest"`
	}
	var first response
	require.NoError(c.t, json.Unmarshal(c.leader.must(c.t, "GET", "/cluster/digest", nil, 200), &first))
	require.NotEmpty(c.t, first.Digest)

	for _, node := range c.nodes {
		var got response
		require.NoError(c.t, json.Unmarshal(node.must(c.t, "GET", fmt.Sprint("/cluster/digest?index=", first.Index), nil, 200), &got))
		require.Equal(c.t, first, got, "the digest at %s", node.base)
	}
}

// fingerprintSize is the length of the first part of a cursor, which identifies the request.
const fingerprintSize = 8

func decodeCursor(t require.TestingT, cursor string) []byte {
	b, err := base64.RawURLEncoding.DecodeString(cursor)
	require.NoError(t, err)
	return b
}

// cursorAt returns a cursor for the same request as own, which continues after keys of the store.
func cursorAt(own []byte, keys ...[]byte) []byte {
	b := binary.AppendUvarint(slices.Clone(own[:fingerprintSize]), uint64(len(keys)))
	for _, key := range keys {
		b = append(binary.AppendUvarint(b, uint64(len(key))), key...)
	}
	return binary.AppendUvarint(b, 0)
}

func pageAfter(cursor []byte) url.Values {
	return url.Values{"page_size": {"1"}, "after": {base64.RawURLEncoding.EncodeToString(cursor)}}
}

// A cursor with a key of the RSEs' names shortens the scan that resolves an expression.
func TestAnEditedCursorShortensNoOtherSelection(t *testing.T) {
	t.Parallel()
	c := newCursorCluster(t)
	selection := list{method: "GET", path: "/rses?expression=*"}
	all, _ := selection.get(t, c.user, nil)
	require.Len(t, all, 3)
	_, next := selection.get(t, c.user, url.Values{"page_size": {"1"}})

	c.emptyCaches()
	status, _, body := selection.send(t, c.user, pageAfter(cursorAt(decodeCursor(t, next), kv.TextKey(kv.TableRSEName, "ONE"))))
	require.Less(t, status, http.StatusInternalServerError, "%s", body)

	c.addRule("new", "*")
	c.requireEqualDigests()

	later, _ := selection.get(t, c.follower, nil)
	require.Equal(t, all, later)
}
