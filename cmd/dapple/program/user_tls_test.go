package program

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// A login over HTTPS keeps the authority for later commands. With a client certificate, it needs no
// password.
func TestLoginOverHTTPS(t *testing.T) {
	testrun.Slow(t)
	u := newUser(t)
	certs := filepath.Join(u.home, "certs")
	u.prints("tls init --dir " + certs)
	u.prints("tls node a --host 127.0.0.1 --dir " + certs)
	files := testcert.Files{Cert: filepath.Join(certs, "a.pem"), Key: filepath.Join(certs, "a-key.pem"), CA: filepath.Join(certs, "ca.pem")}
	password := filepath.Join(u.home, "password")
	require.NoError(t, os.WriteFile(password, []byte("secret"), 0o600))
	address := testcluster.FreeAddress(t)
	ctx, cancel := context.WithCancel(t.Context())
	var log bytes.Buffer
	ended := make(chan int, 1)
	go func() {
		ended <- run(ctx, []string{
			"serve", "--node-id", "a", "--data-dir", t.TempDir(), "--http-addr", address, "--cluster-addr", testcluster.FreeAddress(t),
			"--root-user", "admin", "--root-password-file", password, "--log-level", "error",
			"--http-tls-cert", files.Cert, "--http-tls-key", files.Key, "--http-client-ca", files.CA,
		}, &log, &log)
	}()
	defer func() {
		cancel()
		require.Zero(t, <-ended, log.String())
	}()
	url := "https://" + address
	require.Eventually(t, func() bool {
		code, _, _ := u.run("health --url " + url + " --ca " + files.CA)
		return code == 0
	}, time.Minute, 50*time.Millisecond)

	login := "login --url " + url + " --ca " + files.CA
	u.prints(login + " --user admin --password-file " + password)
	require.Contains(t, u.prints("whoami"), "identity: admin")
	u.fails(cli.ExitLogin, "", login+" --cert "+files.Cert+" --key "+files.Key)

	u.prints("account add-identity root /CN=a --type X509")
	u.prints(login + " --cert " + files.Cert + " --key " + files.Key)
	require.Contains(t, u.prints("whoami"), "identity: /CN=a")
}
