package testbalancer

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/certfiles"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
)

// Certificates returns the files that the manual makes for each of the nodes, with a new authority:
//
//	dapple tls init
//	dapple tls node n1 --host n1.example.org --host 127.0.0.1
func Certificates(t *testing.T, nodes ...string) (all []testcert.Files) {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, certfiles.CreateAuthority(dir, time.Hour))

	for _, node := range nodes {
		cert, key, err := certfiles.IssueCertificate(dir, node, []string{node + ".example.org", "127.0.0.1"}, time.Hour)
		require.NoError(t, err)
		all = append(all, testcert.Files{Cert: cert, Key: key, CA: filepath.Join(dir, certfiles.AuthorityCertFile)})
	}
	return all
}
