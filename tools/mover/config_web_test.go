package mover

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFormerNamesReachTheStorage(t *testing.T) {
	cfg := Config{HTTP: &http.Client{}, Token: "secret"}
	web := cfg.completeWebAccess()
	require.Same(t, cfg.HTTP, web.HTTP)
	for host, want := range map[string]string{"": "secret", "se.example": ""} {
		token, err := web.Token(host)
		require.NoError(t, err)
		require.Equal(t, want, token, host)
	}
}
