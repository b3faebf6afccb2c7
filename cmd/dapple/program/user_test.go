package program

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/ports"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// user runs commands with a configuration folder of its own.
type user struct {
	t    *testing.T
	home string
}

func newUser(t *testing.T) *user {
	t.Helper()
	u := &user{t: t, home: t.TempDir()}
	t.Setenv("XDG_CONFIG_HOME", u.home)
	return u
}

// run runs a command given as a text; its words are separated by spaces.
func (u *user) run(words string) (code int, out, problem string) {
	u.t.Helper()
	return u.runArgs(strings.Fields(words)...)
}

func (u *user) runArgs(args ...string) (code int, out, problem string) {
	u.t.Helper()
	var stdout, stderr bytes.Buffer
	code = run(u.t.Context(), args, &stdout, &stderr)
	return code, stdout.String(), stderr.String()
}

// prints runs a command that must succeed, and returns what it prints with single spaces.
func (u *user) prints(words string) string {
	u.t.Helper()
	code, out, problem := u.run(words)
	require.Zero(u.t, code, "%s: %s", words, problem)
	lines := strings.Split(out, "\n")
	for i, line := range lines {
		lines[i] = strings.Join(strings.Fields(line), " ")
	}
	return strings.Join(lines, "\n")
}

// fails runs a command that must end with a code and a message.
func (u *user) fails(code int, message, words string) {
	u.t.Helper()
	got, _, problem := u.run(words)
	require.Equal(u.t, code, got, "%s: %s", words, problem)
	require.Contains(u.t, problem, message, words)
}

// logIn logs in as root.
func (u *user) logIn(urls []string, flags string) string {
	u.t.Helper()
	file := filepath.Join(u.home, "password")
	require.NoError(u.t, os.WriteFile(file, []byte(testcluster.Password), 0o600))
	return u.prints("login --url " + strings.Join(urls, ",") + " --user " + testcluster.User + " --password-file " + file + " " + flags)
}

// A login is kept for later commands, without the password, and tells how to get another one.
func TestLogin(t *testing.T) {
	cluster := testcluster.Start(t, 1)
	url := cluster.URLs()[0]
	u := newUser(t)
	u.fails(cli.ExitLogin, "not logged in: log in with: dapple login", "whoami --url "+url)
	u.fails(cli.ExitUsage, "no user name: give --user", "login --url "+url)
	require.Contains(t, u.logIn(cluster.URLs(), "--account root"), "logged in to "+url+" as root until ")

	file := filepath.Join(u.home, "dapple", "config.yaml")
	info, err := os.Stat(file)
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o600), info.Mode().Perm())
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NotContains(t, string(text), testcluster.Password)

	require.Contains(t, u.prints("whoami"), "account: root\ntype: SERVICE\nidentity: "+testcluster.User)
	require.Contains(t, u.prints("cluster status"), "1 voter, 1 reachable")
	require.Contains(t, u.prints("token keys"), "signs new tokens")
	require.Len(t, strings.Fields(u.prints("join-token")), 1)

	u.fails(cli.ExitLogin, "log in there with: dapple login --url http://127.0.0.1:1", "whoami --url http://127.0.0.1:1")
	u.fails(cli.ExitLogin, "for the account root, not for joe: log in again with: dapple login --account joe", "whoami --account joe")
	u.fails(cli.ExitLogin, "Cannot authenticate", "whoami --user unknown --password-file "+filepath.Join(u.home, "password"))
	u.fails(cli.ExitUsage, "no context other: there are default", "whoami --context other")

	fresh := filepath.Join(u.home, "fresh")
	require.NoError(t, os.WriteFile(fresh, []byte("much longer"), 0o600))
	code, _, problem := u.run("account set-password --password-file " + filepath.Join(u.home, "password") + " --new-password-file " + fresh)
	require.Zero(t, code, problem)
	require.Contains(t, problem, "Log in again with: dapple login")
	u.fails(cli.ExitLogin, "no longer accept your login: log in again with: dapple login", "whoami")
	u.prints("login --password-file " + fresh) // as the same user at the same nodes
	text, err = os.ReadFile(file)
	require.NoError(t, err)

	require.Equal(t, "logged out\n", u.prints("logout"))
	u.fails(cli.ExitLogin, "log in with: dapple login", "whoami")
	_, _, problem = u.run("logout")
	require.Contains(t, problem, "you were not logged in")

	saved := filepath.Join(u.home, "token")
	require.NoError(t, os.WriteFile(saved, []byte(tokenIn(text)), 0o600))
	u.fails(cli.ExitLogin, "", "login --token-file "+saved) // it was revoked
}

// tokenIn returns the token in a configuration file with one login.
func tokenIn(config []byte) string {
	_, rest, _ := bytes.Cut(config, []byte("token: "))
	token, _, _ := bytes.Cut(rest, []byte("\n"))
	return string(token)
}

// A login goes on while it is used.
func TestLoginIsRenewed(t *testing.T) {
	testrun.Slow(t)
	cluster := testcluster.Start(t, 1, func(c *node.Config) { c.Logins.TokenLifetime = 10 * time.Second })
	u := newUser(t)
	u.logIn(cluster.URLs(), "")
	ends := func() string { return u.prints("context list -o {{.expires}}") }
	first := ends()
	require.Eventually(t, func() bool {
		u.prints("scope list")
		return ends() != first
	}, time.Minute, 100*time.Millisecond)
	require.Greater(t, ends(), first)
}

// An ended login says so without asking a node, and so does one that the nodes refuse.
func TestEndedLogin(t *testing.T) {
	testrun.Slow(t)
	cluster := testcluster.Start(t, 1, func(c *node.Config) { c.Logins.TokenLifetime, c.Logins.LoginLifetime = time.Second, time.Second })
	u := newUser(t)
	u.logIn(cluster.URLs(), "--context short")
	require.Eventually(t, func() bool {
		code, _, problem := u.run("whoami --context short")
		return code == cli.ExitLogin && strings.Contains(problem, "log in again with: dapple login --context short")
	}, time.Minute, 50*time.Millisecond)
	require.Contains(t, u.prints("context list"), "* short root ended")
}

// A user has logins at several clusters, and chooses one of them.
func TestContexts(t *testing.T) {
	testrun.Slow(t)
	one, two := testcluster.Start(t, 1), testcluster.Start(t, 1)
	u := newUser(t)
	require.Empty(t, u.prints("context list"))
	u.fails(cli.ExitUsage, "make one with: dapple login --context NAME", "context use one")
	u.logIn(one.URLs(), "--context one")
	require.NotContains(t, u.logIn(two.URLs(), "--context two"), "one", "a warning says that the login has changed")
	u.prints("scope add second")
	require.NotContains(t, u.prints("scope list --context one"), "second")
	require.Contains(t, u.prints("context use one"), "using one: root at "+one.URLs()[0])
	require.NotContains(t, u.prints("scope list"), "second")
	t.Setenv("DAPPLE_CONTEXT", "two")
	require.Contains(t, u.prints("scope list"), "second")
	require.NotContains(t, u.prints("scope list --context one"), "second")
	u.prints("context delete two")
	require.Equal(t, "one=true\n", u.prints("context list -o {{.name}}={{.current}}"))

	t.Setenv("DAPPLE_CONTEXT", "")
	require.NoError(t, os.WriteFile(filepath.Join(u.home, "dapple", "config.yaml"), []byte("contexts: {one: {token: x}}\n"), 0o600))
	u.fails(cli.ExitLogin, "dapple context use NAME; there are one", "scope list")
	require.NoError(t, os.WriteFile(filepath.Join(u.home, "dapple", "config.yaml"), []byte("nodes: one\n"), 0o600))
	u.fails(cli.ExitUsage, "nodes", "context list")
}

// A command tries another node if one is down.
func TestFailover(t *testing.T) {
	testrun.Slow(t)
	cluster := testcluster.Start(t, 3)
	u := newUser(t)
	u.logIn(cluster.URLs(), "")
	cluster.StopNode(0)
	u.prints("scope add s")
	require.Eventually(t, func() bool { return strings.Contains(u.prints("scope list"), "s root") }, time.Minute, 50*time.Millisecond) // on any node
}

// An import uses the saved login.
func TestImportWithSavedLogin(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	file := filepath.Join(u.home, "files")
	require.NoError(t, os.WriteFile(file, []byte(`{"scope": "s", "name": "f", "bytes": 1, "replicas": [{"rse": "DISK"}]}`), 0o600))
	require.Contains(t, u.prints("import --create "+file), "1 files, 1 replicas")
	require.Equal(t, "s:f\n", u.prints("did list s -o {{.scope}}:{{.name}}"))
	u.prints("logout")
	u.fails(cli.ExitLogin, "log in with: dapple login", "import "+file)
}

// A login prints the node that answered, and works with any of them.
func TestLoginWithDeadNode(t *testing.T) {
	reserved, err := ports.Reserve()
	require.NoError(t, err)
	defer func() { require.NoError(t, reserved.Release()) }()
	dead, alive := "http://"+reserved.Address, testcluster.Start(t, 1).URLs()[0]
	u := newUser(t)
	for _, urls := range [][]string{{dead, alive}, {alive, dead}} {
		require.Contains(t, u.logIn(urls, ""), "logged in to "+alive+" as root until ")
		require.Contains(t, u.prints("whoami"), "nodes: "+strings.Join(urls, ", "))
	}
}

// Everything about DIDs and replicas, from registering a file to deleting its dataset.
func TestDIDsAndReplicas(t *testing.T) {
	testrun.Slow(t)
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	u.prints("scope add s")
	u.fails(cli.ExitConflict, "s", "scope add s")
	u.prints("rse add DISK --protocol davs://se.example.org:443/data")
	u.prints("replica add DISK s:f1 1000 --adler32 0cc737eb")
	u.prints("replica add DISK s:f2 2kB")
	u.prints("did add s:d s:f1 --lifetime 3d")
	u.prints("did attach s:d s:f2")
	u.prints("did add s:c --type container s:d")

	require.Equal(t, "NAME TYPE FILES SIZE\ns:c CONTAINER - -\ns:d DATASET 2 3.0 kB\ns:f1 FILE - 1.0 kB\ns:f2 FILE - 2.0 kB\n", u.prints("did list s"))
	require.Equal(t, "s:f2\n", u.prints("did list s:f* --where bytes.gt=1500 -o {{.scope}}:{{.name}}"))
	require.Equal(t, "NAME TYPE FILES SIZE\ns:c CONTAINER - -\n", u.prints("did list s --type collection --limit 1"))
	require.Contains(t, u.prints("did show s:d"), "files: 2\nsize: 3.0 kB (3000 bytes)\nopen: yes\n")
	require.Contains(t, u.prints("did show s:c"), "files: -\nsize: -\nopen: yes\n")
	require.Contains(t, u.prints("did show s:d --count"), "files: 2\nsize: 3.0 kB (3000 bytes)\nopen: yes\n")
	require.Contains(t, u.prints("did show s:f1"), "size: 1.0 kB (1000 bytes)\nadler32: 0cc737eb\n")
	require.Equal(t, "NAME TYPE SIZE\ns:d DATASET 3.0 kB\n", u.prints("did content s:c"))
	require.Equal(t, "NAME BYTES ADLER32\ns:f1 1000 0cc737eb\ns:f2 2000\n", u.prints("did files s:c"))
	require.Equal(t, "s:f1\n", u.prints("did files s:c --limit 1 -o {{.scope}}:{{.name}}"))
	require.JSONEq(t, `{"scope":"s","name":"f1","type":"FILE","account":"root","bytes":1000,"length":1,"adler32":"0cc737eb","md5":null,"open":false,"monotonic":false,"expired_at":null}`,
		u.prints("did show s:f1 --json"))

	u.prints("did meta s:d run_number=7 mine=text")
	require.Contains(t, u.prints("did meta s:d"), "mine: text\n")
	require.Contains(t, u.prints("did meta s:d"), "run_number: 7\n")
	require.Equal(t, "NAME TYPE FILES SIZE\ns:d DATASET 2 3.0 kB\n", u.prints("did list s --where mine=text"))
	u.prints("did close s:d")
	u.fails(cli.ExitConflict, "s:d", "did attach s:d s:f1")
	u.prints("did reopen s:d")
	u.prints("did detach s:d s:f2")

	require.Regexp(t, `^NAME RSE STATE PFN\ns:f1 DISK AVAILABLE davs://se.example.org:443/data/s/\S+/f1\n$`, u.prints("replica list s:d"))
	pfn := strings.Fields(u.prints("replica list s:f2"))[7]
	u.prints("replica state DISK s:f1 UNAVAILABLE")
	require.Equal(t, "", u.prints("replica list s:f1"))
	require.Contains(t, u.prints("replica list s:f1 --all-states"), "UNAVAILABLE")
	u.prints("replica bad " + pfn + " --reason lost")
	require.Contains(t, u.prints("replica list s:f2 --all-states"), "BAD")
	u.fails(cli.ExitConflict, "1 of 1 replicas were not declared bad", "replica bad "+pfn+" --reason lost")
	u.fails(cli.ExitNotFound, "Not all replicas found", "replica bad davs://se.example.org:443/none --reason lost")
	u.prints("replica suspicious DISK s:f1 --reason lost")
	u.prints("replica bad DISK s:f1 --reason lost")
	require.Equal(t, "s:f1\ns:f2\n", u.prints("replica list-bad -o {{.scope}}:{{.name}}"))
	var line struct{ States map[string]string }
	require.NoError(t, json.Unmarshal([]byte(u.prints("replica list s:f2 --all-states --json")), &line))
	require.Equal(t, map[string]string{"DISK": "BAD"}, line.States)
	u.fails(cli.ExitConflict, "keep_copies is 1", "replica delete DISK s:f2 --keep-copies 1")
	u.prints("replica delete DISK s:f2")
	require.Equal(t, "s:f1\ns:f2\n", u.prints("did list s --type file --where availability=LOST -o {{.scope}}:{{.name}}"))
	u.fails(cli.ExitConflict, "known with", "replica add DISK s:f2 7")
	u.prints("did delete s:f2")
	u.fails(cli.ExitNotFound, "s:f2", "did show s:f2")

	u.fails(cli.ExitUsage, "has no scope", "did list :f1")
	require.Empty(t, u.prints("did list nope --json"))
	_, _, warning := u.run("did list nope")
	require.Contains(t, warning, "no scope is called nope")
	require.Empty(t, u.prints("did list s:nothing -o {{.name}}"))
	u.fails(cli.ExitNotFound, "s:f1 has no metadata key none", "did meta s:f1 --delete none")
	u.fails(cli.ExitUsage, "s:f1 is a file", "did delete s:f1 --after 1d")
	u.prints("did delete s:d")
	u.fails(cli.ExitNotFound, "s:d", "did show s:d")
	u.fails(cli.ExitFailure, "the first is s:f1", "did restore s:d") // that file is lost
	u.prints("did restore s:d --allow-partial")
	require.Equal(t, "NAME TYPE SIZE\ns:f1 FILE 1.0 kB\n", u.prints("did content s:d"))
}

func TestRSEsAndAccounts(t *testing.T) {
	testrun.Slow(t)
	u := newUser(t)
	urls := testcluster.Start(t, 1).URLs()
	u.logIn(urls, "")
	u.prints("rse add DISK --protocol davs://se.example.org:443/data")
	u.prints("rse add TAPE --type TAPE --non-deterministic")
	u.prints("rse attribute DISK country=CH tier=1 old=x")
	u.prints("rse attribute DISK --delete old")
	require.Equal(t, "DISK: true\ncountry: CH\ntier: 1\n", u.prints("rse attribute DISK"))
	require.Equal(t, "RSE TYPE DETERMINISTIC AVAILABLE FOR\nDISK DISK yes read,write,delete\nTAPE TAPE no read,write,delete\n", u.prints("rse list"))
	require.Equal(t, "DISK\n", u.prints("rse list country=CH -o {{.rse}}"))
	shown := u.prints("rse show DISK")
	require.Contains(t, shown, "protocol: davs://se.example.org:443/data\nattribute: country=CH\nattribute: tier=1\nusage: 0 B used, 0 files (rucio)\n")
	require.Equal(t, "SOURCE USED FREE FILES\nrucio 0 B - 0\n", u.prints("rse usage DISK"))
	u.fails(cli.ExitNotFound, "NONE", "rse show NONE")

	u.prints("account add joe --email joe@example.org")
	require.Equal(t, "ACCOUNT TYPE EMAIL\njoe USER joe@example.org\n", strings.Replace(u.prints("account list"), "root SERVICE\n", "", 1))
	u.prints("account limit joe DISK 20TB")
	u.prints("account limit joe TAPE unlimited")
	require.Contains(t, u.prints("account show joe"), "status: ACTIVE\nemail: joe@example.org\nusage: DISK: 0 B of 20 TB\nusage: TAPE: 0 B of unlimited\n")
	u.prints("account limit joe TAPE none")
	require.Equal(t, "RSE FILES USED LIMIT\nDISK 0 0 B 20 TB\n", u.prints("usage joe"))
	u.fails(cli.ExitUsage, "is not a size", "account limit joe DISK much")
	require.Empty(t, u.prints("usage"))
	u.prints("scope add user.joe --owner joe")
	require.Equal(t, "SCOPE OWNER\nuser.joe joe\n", u.prints("scope list --owner joe"))
	root, err := client.New(client.Config{URLs: urls, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	defer root.Close()
	require.NoError(t, root.Call(t.Context(), "DELETE", []string{"accounts", "joe"}, nil, nil))
	require.Contains(t, u.prints("account show joe"), "status: DELETED\n")
}

// The address of an SRM has the path of its web service, if there is one, before the prefix.
func TestAddressesOfProtocols(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	for rse, address := range map[string]string{
		"SRM": "srm://se.example.org:8443/srm/managerv2?SFN=/pnfs/data", "PLAIN": "srm://se.example.org:8443/pnfs/data", "DAV": "davs://se.example.org/data",
	} {
		u.prints("rse add " + rse + " --protocol " + address)
		require.Contains(t, u.prints("rse show "+rse), "protocol: "+address+"\n")
	}
	u.fails(cli.ExitUsage, "is not SCHEME://HOST:PORT/PREFIX", "rse add X --protocol davs://se.example.org/data?x=y")
}

func TestRuleCommands(t *testing.T) {
	testrun.Slow(t)
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	for _, words := range []string{
		"scope add s", "rse add ONE", "rse add TWO", "rse add THREE", "account limit root ONE unlimited", "account limit root TWO unlimited",
		"account limit root THREE unlimited", "replica add ONE s:f 1000",
	} {
		u.prints(words)
	}
	id := strings.TrimSpace(u.prints("rule add s:f 1 ONE --lifetime 2w"))
	require.Equal(t, "ID ACCOUNT DID STATE LOCKS COPIES RSES\n"+id+" root s:f OK 1/1 1 ONE\n", u.prints("rule list --did s:f --account root --state OK"))
	require.Empty(t, u.prints("rule list --state STUCK"))
	require.Contains(t, u.prints("rule show "+id), "state: OK\nlocks: 1 OK, 0 replicating, 0 stuck\n")
	require.Equal(t, "FILE RSE STATE\ns:f ONE OK\n", u.prints("rule locks "+id))
	u.prints("rule update " + id + " --endless --locked --comment why")
	require.Contains(t, u.prints("rule show "+id), "comment: why\nlocked: yes\nexpires: never\n")
	u.fails(cli.ExitUsage, "nothing to change", "rule update "+id)
	u.fails(cli.ExitConflict, "", "rule delete "+id)
	u.prints("rule update " + id + " --no-locked")
	moved := strings.TrimSpace(u.prints("rule move " + id + " TWO"))
	require.Contains(t, u.prints("rule show "+moved), "state: REPLICATING")
	u.prints("rule delete " + moved + " --purge")

	asks := strings.TrimSpace(u.prints("rule add s:f 1 THREE --ask-approval --comment second"))
	u.prints("rule deny " + asks + " --reason no")
	u.fails(cli.ExitNotFound, asks, "rule show "+asks)
	asks = strings.TrimSpace(u.prints("rule add s:f 1 THREE --ask-approval --activity Debug --notify Y"))
	u.prints("rule approve " + asks)
	require.Contains(t, u.prints("rule show "+asks), "state: REPLICATING")
	u.fails(cli.ExitUsage, "is not SCOPE:NAME", "rule add f 1 ONE")
	u.fails(cli.ExitUsage, `--lifetime: "soon" is not a duration such as 12h, 3d or 2w`, "rule add s:f 1 ONE --lifetime soon")
}

// Changes can be listed, and followed until the user interrupts.
func TestChanges(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	u.prints("scope add first")
	require.Regexp(t, `scope\.added first root by root\n$`, u.prints("changes --kind scope.added"))

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	out := &lineWriter{lines: make(chan string, 100)}
	ended := make(chan int, 1)
	go func() { ended <- run(ctx, strings.Fields("changes --follow --since 0 --kind scope --json"), out, out) }()
	require.Contains(t, <-out.lines, `"scope":"first"`)
	u.prints("scope add second")
	require.Contains(t, <-out.lines, `"scope":"second"`)
	cancel()
	require.Zero(t, <-ended)
}

// lineWriter passes on each write.
type lineWriter struct{ lines chan string }

func (w *lineWriter) Write(b []byte) (int, error) {
	w.lines <- string(b)
	return len(b), nil
}

// The output for programs names a key that is not there.
func TestTemplates(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	u.prints("scope add s")
	u.fails(cli.ExitUsage, `no entry for key "scop"; --json shows the keys`, "scope list -o {{.scop}}")
	u.fails(cli.ExitUsage, "unclosed action", "scope list -o {{.scope")
	require.Equal(t, `{"scope":"s","account":"root"}`+"\n", u.prints("scope list --json"))
}

// Shells complete commands, flags, and the names that are known.
func TestCompletion(t *testing.T) {
	testrun.Slow(t)
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "--context here")
	u.prints("rse add SITE_DISK")
	rule := u.addRule("SITE_DISK")
	for shell, want := range map[string]string{"bash": "complete -o default", "zsh": "bashcompinit", "fish": "complete -f -c dapple"} {
		require.Contains(t, u.prints("completion "+shell), want)
	}
	for line, want := range map[string]string{
		"dapple repl": "replica\n", "dapple rule list --sta": "--state\n", "dapple rse show ": "SITE_DISK\n", "dapple context use ": "here\n",
		"dapple did list ": "s\n", "dapple account show ro": "root\n", "dapple rule list --owner ": "root\n", "dapple rule show ": rule[:8] + "\n",
		"dapple rule locks " + rule[:9]: rule[:9] + "\n", "dapple subscription list --state U": "UPDATED\n",
	} {
		t.Setenv("COMP_LINE", line)
		require.Equal(t, want, u.prints(""), line)
	}
}

func TestManualPage(t *testing.T) {
	page := newUser(t).prints("man")
	require.Contains(t, page, `.TH DAPPLE 1`)
	require.Contains(t, page, "rule add")
}

// One command lists the DIDs of all scopes that have not been read for a long time, largest first.
func TestLargestUnreadDIDs(t *testing.T) {
	testrun.Slow(t)
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	u.prints("rse add DISK --protocol davs://se.example.org:443/data")
	for scope, bytes := range map[string]string{"a1": "10", "a2": "30", "b": "20"} {
		u.prints("scope add " + scope)
		u.prints("replica add DISK " + scope + ":f " + bytes)
		u.prints("did add " + scope + ":d " + scope + ":f")
	}
	u.prints("did meta b:d accessed_at=2020-05-06")
	const names = " --type dataset --sort size -o {{.scope}}:{{.name}}"
	require.Equal(t, "a2:d\nb:d\na1:d\n", u.prints("did list *"+names))
	require.Equal(t, "a2:d\nb:d\n", u.prints("did list *:d --limit 2"+names))
	require.Equal(t, "a2:d\na1:d\n", u.prints("did list a*"+names))
	require.Equal(t, "NAME TYPE FILES SIZE LAST READ\nb:d DATASET 1 20 B 2020-05-06 00:00:00 UTC\n", u.prints("did list * --type dataset --unread-for 365d"))
	require.Eventually(t, func() bool { // those that were never read count once they are old enough
		return u.prints("did list * --unread-for 1s"+names) == "a2:d\nb:d\na1:d\n"
	}, 20*time.Second, 100*time.Millisecond)
}

// Each report is a table for people, and CSV and JSON for programs.
func TestReports(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	u.prints("rse add DISK --protocol davs://se.example.org:443/data")
	u.prints("scope add s")
	u.prints("account limit root DISK 1TB")
	for name, bytes := range map[string]string{"a": "10", "b": "30", "c": "20"} {
		u.prints("replica add DISK s:f" + name + " " + bytes)
		u.prints("did add s:" + name + " s:f" + name)
	}
	u.prints("did meta s:a project==cmd")
	u.prints("did meta s:b project=data26")
	u.prints("rule add s:b 1 DISK")
	require.Equal(t, "ACCOUNT RSE FILES USED LIMIT\nroot DISK 1 30 B 1.0 TB\n", u.prints("report usage"))
	require.Equal(t, "account,rse,files,bytes,bytes_limit,bytes_unlocked\nroot,DISK,1,30,1000000000000,0\n", u.prints("report usage --csv"))
	require.Regexp(t, `^WEEK OF FILES SIZE GROWN BY\n20\d\d-\d\d-\d\d 3 60 B 60 B\n$`, u.prints("report growth --weeks 1"))
	require.Equal(t, "PROJECT DATASETS FILES SIZE\ndata26 1 1 30 B\n(none) 1 1 20 B\n=cmd 1 1 10 B\n", u.prints("report space"))
	require.Equal(t, "value,datasets,files,bytes\ndata26,1,1,30\n,1,1,20\n'=cmd,1,1,10\n", u.prints("report space --csv"))
	require.Equal(t, "s:b_30\ns:c_20\n", u.prints("report datasets --limit 2 -o {{.scope}}:{{.name}}_{{.bytes}}"))
	require.Empty(t, u.prints("report moved"))
	u.fails(cli.ExitFailure, "'weeks' must be a number from 1 to 52", "report growth --weeks 53")
	code, out, problem := u.run("report space --limit 1 --json")
	require.Zero(t, code, problem)
	require.Equal(t, `{"value":"data26","datasets":1,"files":1,"bytes":30}`+"\n", out)
	require.Contains(t, problem, "the largest 1 of 3 lines")
}
