package program

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// Protocols, identities and quotas have the grammar of attributes and limits.
func TestPartsShareOneGrammar(t *testing.T) {
	testrun.Slow(t)
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	for _, words := range []string{
		"rse add A", "rse add B", "account add joe", "rse protocol A davs://h:443/p --write-priority 0 --delete-priority 2",
		"account identity joe /CN=joe --type x509", "account identity joe j --new-password-file " + writeFile(t, "long enough"), "account quota joe A=1GB B=unlimited",
	} {
		u.prints(words)
	}
	require.Equal(t, "ADDRESS READ WRITE DELETE\ndavs://h:443/p 1 0 2\n", u.prints("rse protocol A"))
	require.Equal(t, "/CN=joe\n", u.prints("account identity joe --type X509 -o {{.identity}}"))
	require.Equal(t, "RSE FILES USED LIMIT\nA 0 0 B 1.0 GB\nB 0 0 B unlimited\n", u.prints("account quota joe"))
	for words, cause := range map[string]string{
		"rse protocol A davs://h:443/p --delete 0": "--delete-priority", "rse protocol A --read-priority 1": "give the address",
		"account identity joe --email a@b": "give the identity", "account identity joe x --delete j": "not both",
		"account identity joe x --type OIDC --new-password-file f": "has no password",
		"account quota joe A 1GB":                                  "is not RSE=BYTES", "account quota joe A=2GB B=0,5TB": "0,5TB",
	} {
		u.fails(cli.ExitUsage, cause, words)
	}
	for _, words := range []string{"rse protocol A --delete davs://h:443", "account identity joe --delete j", "account quota joe --delete B"} {
		u.prints(words)
	}
	require.Empty(t, u.prints("rse protocol A --json"))
	require.Equal(t, "/CN=joe\n", u.prints("account identity joe -o {{.identity}}"))
	require.Equal(t, "RSE FILES USED LIMIT\nA 0 0 B 1.0 GB\n", u.prints("account quota joe"))
}

// A dry run of a drain warns of the moves that the server would refuse.
func TestDryDrainChecksQuotasAndPermissions(t *testing.T) {
	testrun.Slow(t)
	u, _ := newSites(t)
	for _, words := range []string{
		"replica add ONE s:a 1000", "replica add ONE s:b 1000", "rule add s:a 1 ONE --owner joe", "rule add s:b 1 ONE --owner joe",
		"account limit joe TWO none", "account limit joe THREE 1500", "account add-identity joe j --new-password-file " + writeFile(t, "long enough"),
	} {
		u.prints(words)
	}
	u.fails(0, "joe has quota left at 0 RSEs of TWO", "rse drain ONE --to TWO --dry-run")
	u.fails(0, "joe has 500 B of quota left at THREE", "rse drain ONE --to THREE --dry-run")
	u.fails(0, "joe lacks the permission move_rule", "rse drain ONE --to THREE --dry-run --account joe --user j --password-file "+writeFile(t, "long enough"))
	u.prints("account limit joe THREE 2001")
	_, _, warnings := u.run("rse drain ONE --to THREE --dry-run")
	require.Empty(t, warnings)
}

// Documents and tokens are read as Windows saves them.
func TestFilesWithAByteOrderMark(t *testing.T) {
	u := newUser(t)
	urls := testcluster.Start(t, 1).URLs()
	u.logIn(urls, "")
	u.prints("rse import " + writeFile(t, "\ufeff"+`{"rses": {"A": {"rse_type": "DISK"}}}`))
	require.Equal(t, "A\n", u.prints("rse list -o {{.rse}}"))
	u.fails(cli.ExitFailure, "line 2: invalid character '}'", "rse import "+writeFile(t, "{\"rses\": {},\n}"))

	saved, err := os.ReadFile(filepath.Join(u.home, "dapple", "config.yaml"))
	require.NoError(t, err)
	token := writeFile(t, "\ufeff\r\n"+regexp.MustCompile(`token: (\S+)`).FindStringSubmatch(string(saved))[1]+" \r\n")
	u.prints("login --token-file " + token)
	u.prints("token revoke --token-file " + token)
	u.fails(cli.ExitLogin, "log in again", "whoami")
}

// After a change of the prefix, the old address must not delete the new one.
func TestDeleteProtocolChecksThePrefix(t *testing.T) {
	testrun.Slow(t)
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	u.prints("rse add A")
	for _, origin := range []string{"davs://h:443", "file://"} {
		for _, words := range []string{"rse protocol A --delete ", "rse delete-protocol A "} {
			for _, prefix := range []string{"", "/", "/new", "/new/", "//new"} {
				u.prints("rse protocol A " + origin + "/new")
				u.fails(cli.ExitNotFound, "its address is "+origin+"/new", words+origin+"/old")
				u.prints(words + origin + prefix)
				require.Empty(t, u.prints("rse protocol A --json"))
			}
		}
	}
	u.prints("rse protocol A davs://h:443/a%2520b")
	u.prints("rse protocol A --delete " + strings.Fields(u.prints("rse protocol A"))[4]) // as the list prints it
}
