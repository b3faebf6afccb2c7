package form

import (
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAddressWithALogin(t *testing.T) {
	_, err := protocolRequest(url.Values{"rse": {"NAS"}, "address": {"http://lab:secret@nas/"}})
	require.ErrorContains(t, err, "--storage-password-folder")
}
