package mover

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStoreWithSignedURLsIsUsedByS3(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "user")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	s := newSite(t)
	s.folder("SIGNED")
	s.folder("OPEN")
	require.NoError(t, s.SetRSEAttribute(t.Context(), "SIGNED", "sign_url", "s3"))
	usable, err := s.cfg.UsablePFNs(t.Context())
	require.NoError(t, err)
	both := []string{"https://store/bucket/f", "s3s://store/bucket/f"}
	require.Equal(t, both[1:], usable("SIGNED", both))
	require.Equal(t, both[:1], usable("SIGNED", both[:1]))
	require.Equal(t, both, usable("OPEN", both))
}
