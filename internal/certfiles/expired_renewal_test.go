package certfiles

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcert"
)

func TestExpiredRenewalKeepsTheValidPair(t *testing.T) {
	authority := testcert.NewAuthority(t)
	files := authority.Issue(t, authority, "valid")
	var log bytes.Buffer
	loader, err := Open(Files(files), slog.New(slog.NewTextHandler(&log, nil)))
	require.NoError(t, err)

	authority.Lifetime = -time.Minute
	authority.Reissue(t, files, "expired")
	require.Equal(t, []string{"valid"}, loader.Current().Pair.Leaf.DNSNames)
	end, err := loader.UsableUntil(Clients)
	require.ErrorContains(t, err, "has expired")
	require.Zero(t, end)
	require.Equal(t, 1, strings.Count(log.String(), "level=ERROR"))

	authority.Lifetime = time.Minute * 30
	authority.Reissue(t, files, "shorter")
	require.Equal(t, []string{"shorter"}, loader.Current().Pair.Leaf.DNSNames)
}

func TestExpiredCertificateOfTheStartBlocksNoChangeOfAuthorities(t *testing.T) {
	authority := testcert.NewAuthority(t)
	authority.Lifetime = -time.Minute
	files, other := authority.Issue(t, authority, "expired"), testcert.Loopback(t)
	loader, err := Open(Files(files), slog.New(slog.DiscardHandler))
	require.NoError(t, err)

	write(t, files.CA, read(t, other.CA))
	require.True(t, other.Pool(t).Equal(loader.Current().Authorities))
}
