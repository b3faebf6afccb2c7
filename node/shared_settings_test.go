package node

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/auth"
	"github.com/dapple-catalogue/dapple/internal/settings"
)

// Nodes of different versions compare their settings by these names.
func TestSharedSettings(t *testing.T) {
	shared := settings.Shared(Config{})
	require.Equal(t, strings.Fields(`archive archive-interval backup-interval backup-keep backup-to certificate-proxy changes-max-age
		changes-max-bytes changes-trim-interval cors-origins digest-interval election-timeout expiry-interval heartbeat-timeout
		idempotency-window lease-timeout login-lifetime oidc-issuer oidc-login-lifetime oidc-scope password-min-length preferred-leaders s3-endpoint s3-region signing-key-age token-lifetime
		trusted-proxy`), slices.Sorted(maps.Keys(shared)))
	require.Equal(t, "0s", shared["signing-key-age"], "which is not the default")
}

func TestSharedListsIgnoreOrder(t *testing.T) {
	one := Config{
		Auth:        auth.Config{OIDC: map[string]string{"https://i": "a,b"}, OIDCScopes: []string{"a", "b"}},
		CORSOrigins: []string{"a", "b"}, TrustedProxies: []string{"a", "b"}, CertificateProxies: []string{"a", "b"},
	}
	other := Config{
		Auth:        auth.Config{OIDC: map[string]string{"https://i": "b,a"}, OIDCScopes: []string{"b", "a"}},
		CORSOrigins: []string{"b", "a"}, TrustedProxies: []string{"b", "a"}, CertificateProxies: []string{"b", "a"},
	}
	require.Equal(t, settings.Shared(one), settings.Shared(other))
	require.Equal(t, "a,b", settings.Shared(one)["oidc-scope"])
	require.Equal(t, "https://i=a,b", settings.Shared(one)["oidc-issuer"])
}
