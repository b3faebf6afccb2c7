package goclient

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

func TestProtocolWithAPassword(t *testing.T) {
	c, err := client.New(client.Config{URLs: testcluster.Start(t, 1).URLs(), User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	defer c.Close()
	require.NoError(t, c.AddRSE(t.Context(), "NAS", client.RSESettings{}))
	require.ErrorIs(t, c.AddProtocol(t.Context(), "NAS", client.Protocol{Scheme: "https", Hostname: "lab:secret@nas"}), client.ErrLoginInAddress)
	add := func(hostname string) error {
		body := map[string]any{"hostname": hostname, "port": 443, "prefix": "/", "impl": "impl"}
		return c.Call(t.Context(), http.MethodPost, []string{"rses", "NAS", "protocols", "https"}, body, nil)
	}
	require.ErrorContains(t, add("lab:secret@nas"), "cannot have a password")
	require.NoError(t, add("lab@nas"))
}
