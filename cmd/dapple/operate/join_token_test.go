package operate

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"
)

// The lines for dapple.yml are YAML with the values of the flags, whatever characters those have.
func TestSettingLines(t *testing.T) {
	t.Parallel()
	lines := settingLines([]string{"[::1]:7080", "n2:7080"}, []string{
		"--cluster-tls-cert=NAME.pem", "--cluster-tls-names={node}.example.org", "--cors-origins=*", "--archive", `--oidc-issuer=https://x=a "b" #c`,
	})
	var got map[string]any
	require.NoError(t, yaml.Unmarshal([]byte(strings.Join(lines, "\n")), &got))
	require.Equal(t, map[string]any{
		"node-id": "NAME", "join": "[::1]:7080,n2:7080", "join-token-file": "/etc/dapple/join-token",
		"cluster-tls-cert": "/etc/dapple/NAME.pem", "cluster-tls-names": "{node}.example.org", "cors-origins": "*", "archive": true,
		"oidc-issuer": `https://x=a "b" #c`,
	}, got)
}
