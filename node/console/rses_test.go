package console_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestRSEPageHintsAtKeepingLastCopies(t *testing.T) {
	base, root := newCatalogue(t)
	ctx, v := t.Context(), newVisitor(t, base)
	hints := func(rse string) bool {
		t.Helper()
		status, page, _ := v.get("/ui/rses/" + rse)
		require.Equal(t, http.StatusOK, status)
		return strings.Contains(page, "Movers may destroy the last copy")
	}

	_, page, _ := v.logIn("/ui/rses/DISK")
	require.Contains(t, page, "dapple rse attribute DISK keep_last_copies=true")
	status, _, _ := v.post(linkTo(t, page, "Keep last copies"), url.Values{})
	require.Equal(t, http.StatusOK, status)
	usage, err := root.TrashUsageAt(ctx, "DISK")
	require.NoError(t, err)
	require.True(t, usage.KeepsLastCopies)
	require.False(t, hints("DISK"))

	v.post("/ui/actions/add-rse", url.Values{"name": {"SCRATCH"}, "type": {"DISK"}, "keep": {"no"}})
	attributes, err := root.RSEAttributes(ctx, "SCRATCH")
	require.NoError(t, err)
	require.Equal(t, false, attributes[client.AttributeKeepLastCopies])
	require.False(t, hints("SCRATCH"))

	require.NoError(t, root.AddRSE(ctx, "CACHE", client.RSESettings{Volatile: new(true)}))
	require.False(t, hints("CACHE"))
	require.NoError(t, root.Call(ctx, http.MethodPost, []string{"rses", "FOLDER"}, map[string]bool{"availability_delete": false}, nil))
	require.False(t, hints("FOLDER"))

	require.NoError(t, root.AddRSE(ctx, "ARCHIVE", client.RSESettings{}))
	protocol := client.Protocol{Scheme: "https", Hostname: "localhost", Port: 1, Prefix: "/", Impl: "rucio.rse.protocols.gfal.Default"}
	protocol.WAN = client.Priorities{Read: 1, Write: 1}
	require.NoError(t, root.AddProtocol(ctx, "ARCHIVE", protocol))
	require.False(t, hints("ARCHIVE"))
	protocol.Scheme, protocol.WAN.Delete = "davs", 1
	require.NoError(t, root.AddProtocol(ctx, "ARCHIVE", protocol))
	require.True(t, hints("ARCHIVE"))
}
