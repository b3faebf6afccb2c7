package migration

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
)

func TestOldClusterIsRefusedOnEitherSide(t *testing.T) {
	t.Parallel()
	node, err := url.Parse(testcluster.Start(t, 1).URLs()[0])
	require.NoError(t, err)
	forward := testproxy.To(node)
	connect := func(level int) *client.Client {
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			assert.Equal(t, http.MethodGet, r.Method, r.URL.Path)
			if r.URL.Path == "/cluster/feature-level" {
				fmt.Fprintf(w, `{"feature_level": %d}`, level)
				return
			}
			forward.ServeHTTP(w, r)
		}))
		t.Cleanup(proxy.Close)

		api, err := client.New(client.Config{URLs: []string{proxy.URL}, User: testcluster.User, Password: testcluster.Password, Account: "root"})
		require.NoError(t, err)
		t.Cleanup(api.Close)
		return api
	}

	old, current := connect(18), connect(19)
	for _, p := range []pair{{old, current}, {current, old}} {
		_, err := Copy(t.Context(), p.config(t))
		require.ErrorIs(t, err, client.ErrNeedsUpgrade)
		require.ErrorIs(t, err, ErrConfig)
	}
}

func TestRenamedRSENeedsTheSameServer(t *testing.T) {
	t.Parallel()
	at := func(scheme string, port int) storage {
		return storage{folders: []folder{{client.Protocol{Scheme: scheme, Hostname: "se.example", Port: port, Prefix: "/disk"}}}}
	}
	own, sameDoor, otherDoor := at("davs", 443), at("https", 0), at("root", 1094)

	require.Equal(t, []string{"SAME"}, rsesAtSameStorage(own, storages{"SAME": sameDoor, "OTHER": otherDoor}, nil))
	require.True(t, own.overlaps(otherDoor), "in doubt, the reaper must not delete")
	require.True(t, own.mayShareFile("f", otherDoor, "f"))
}
