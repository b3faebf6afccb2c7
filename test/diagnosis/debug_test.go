package diagnosis

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

var memberFiles = []string{
	"cluster-settings.json", "cpu.pprof", "goroutines.txt", "heap.pprof", "load.json", "metrics.txt", "settings.json", "status.json", "warnings.log",
}

func gunzip(t *testing.T, packed []byte) []byte {
	t.Helper()
	reader, err := gzip.NewReader(bytes.NewReader(packed))
	require.NoError(t, err)
	content, err := io.ReadAll(reader)
	require.NoError(t, err)
	return content
}

// unpack returns the files of an archive by their paths below its folder, with the profiles decompressed.
func (s *site) unpack(name string) map[string]string {
	s.t.Helper()
	path := filepath.Join(s.home, name)
	info, err := os.Stat(path)
	require.NoError(s.t, err)
	require.EqualValues(s.t, 0o600, info.Mode().Perm())
	packed, err := os.ReadFile(path)
	require.NoError(s.t, err)

	files, archive := map[string]string{}, tar.NewReader(bytes.NewReader(gunzip(s.t, packed)))
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		require.NoError(s.t, err)
		content, err := io.ReadAll(archive)
		require.NoError(s.t, err)
		if strings.HasSuffix(header.Name, ".pprof") {
			content = gunzip(s.t, content)
		}
		files[strings.TrimPrefix(header.Name, "dapple-debug/")] = string(content)
	}
}

func requireMembers(t *testing.T, files map[string]string, members ...string) {
	t.Helper()
	var want []string
	for _, member := range members {
		for _, name := range memberFiles {
			want = append(want, "members/"+member+"/"+name)
		}
	}
	require.Equal(t, append(want, "summary.json"), slices.Sorted(maps.Keys(files)))
}

func TestArchiveWithoutALeader(t *testing.T) {
	s := newSite(t, 4)
	audit := filepath.Join(s.home, "audit.log")
	s.Members[0].Flags = []string{"--audit-log", audit}
	s.Members[1].Flags = []string{"--log-level=error", "--max-items=77"}
	s.start()
	s.awaitVoters()
	s.must("PUT /cluster/settings/lost-grace", `{"value": "48h"}`)
	require.Eventually(t, func() bool {
		_, settings := s.send(1, s.root, "GET /cluster/settings", "")
		return strings.Contains(settings, "48h")
	}, patience, poll)

	_ = s.Members[2].Stop(os.Kill)
	require.NoError(t, s.Members[3].Running.Pause())
	require.Eventually(t, func() bool {
		_, status := s.send(0, s.root, "GET /cluster/status", "")
		return strings.Contains(status, `"leader": null`)
	}, patience, poll)

	output := s.mustDapple(0, "cluster", "debug", "debug.tar.gz")
	require.Regexp(t, `^wrote debug.tar.gz with the files of n1, n2\nmissed n3: it does not respond.*\nmissed n4: it does not respond`, output)
	files := s.unpack("debug.tar.gz")
	requireMembers(t, files, "n1", "n2")
	require.Contains(t, files["summary.json"], `"n4": "it does not respond`)
	for name, want := range map[string]string{
		"status.json": `"node_id": "n2"`, "metrics.txt": "\ndapple_build_info{", "settings.json": `"max-items": 77`, "cluster-settings.json": `"48h"`,
		"load.json": "/cluster/settings", "warnings.log": "level=WARN", "goroutines.txt": "net/http", "heap.pprof": "inuse_space", "cpu.pprof": "nanoseconds",
	} {
		assert.Contains(t, files["members/n2/"+name], want, name)
	}
	require.Contains(t, files["members/n2/settings.json"], `"log-level": "error"`)
	require.Contains(t, files["members/n2/settings.json"], `"log-format": "text"`)
	require.Regexp(t, `"min-free-disk": [1-9]`, files["members/n2/settings.json"])

	lines, err := os.ReadFile(audit)
	require.NoError(t, err)
	require.Contains(t, string(lines), `"action":"DebugArchive","outcome":"ok","account":"root"`)
	require.Regexp(t, `^requests of the last minute on 2 of 4 members\nmissed n3: .*\nmissed n4: `, s.mustDapple(1, "cluster", "top"))
}

// planted makes secrets, and remembers their purposes.
type planted map[string]string

func (p planted) secret(purpose string) string {
	secret := strings.ToLower(rand.Text() + rand.Text())[:40]
	p[secret] = purpose
	return secret
}

// newEchoingService refuses every request with an error that repeats the request and the given texts.
func newEchoingService(t *testing.T, texts ...string) (host string) {
	t.Helper()
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		user, password, _ := r.BasicAuth()
		echo := fmt.Sprint(r.URL, " ", user, " ", password, " ", r.Header, " ", texts)
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprintf(w, "<Error><Code>Refused</Code><Message>echoed %s</Message></Error>", strings.ReplaceAll(echo, "&", " "))
	}))
	t.Cleanup(service.Close)
	return service.Listener.Addr().String()
}

func TestArchiveHasNoSecret(t *testing.T) {
	s, p := newSite(t, 2), planted{testnode.Password: "root's password"}
	clusterKey, joinToken, clientSecret := p.secret("cluster key"), p.secret("join token"), p.secret("OIDC client")
	storeKey, awsSecret, awsFileSecret := p.secret("store key"), p.secret("AWS_SECRET_ACCESS_KEY"), p.secret("AWS file")

	host := newEchoingService(t, clusterKey, joinToken, clientSecret, storeKey, awsSecret, awsFileSecret, testnode.Password)
	urlOf := func(purpose string) string {
		return fmt.Sprintf("http://%s:%s@%s", p.secret("user of "+purpose), p.secret("password of "+purpose), host)
	}
	issuer := urlOf("the issuer") + "/realm"
	keyFlag := "--cluster-key-file=" + s.write("cluster.key", clusterKey+"\n")
	flags := []string{
		keyFlag,
		"--join-token-file", s.write("join.token", joinToken+"\n"),
		"--store-keys", s.write("stores.json", fmt.Sprintf(`{"DISK": {"access_key": %q, "secret_key": %q}}`, p.secret("store id"), storeKey)),
		"--oidc-issuer", issuer + "=dapple",
		"--oidc-client-file", s.write("clients.json", fmt.Sprintf(
			`{"site": {"issuer": %q, "client_id": "dapple", "client_secret": %q, "redirect_uris": ["http://127.0.0.1/auth/oidc_code"]}}`, issuer, clientSecret)),
		"--otlp-endpoint", urlOf("the collector") + "/" + p.secret("path of the collector") + "?key=" + p.secret("query of the collector"), "--otlp-ratio=1",
		"--s3-endpoint", urlOf("the store") + "?key=" + p.secret("query of the store"), "--s3-region=here", "--backup-to=s3://bucket/dapple",
		"--slow-request=1ns",
	}
	env := []string{
		"AWS_ACCESS_KEY_ID=" + p.secret("AWS_ACCESS_KEY_ID"), "AWS_SECRET_ACCESS_KEY=" + awsSecret, "AWS_SESSION_TOKEN=" + p.secret("AWS_SESSION_TOKEN"),
		"AWS_SHARED_CREDENTIALS_FILE=" + s.write("aws", "[default]\naws_secret_access_key = "+awsFileSecret+"\n"),
		"OTEL_EXPORTER_OTLP_HEADERS=authorization=Bearer%20" + p.secret("OTLP bearer") + ",x-key=" + p.secret("OTLP header"),
		"DAPPLE_JOIN_TOKEN=" + p.secret("DAPPLE_JOIN_TOKEN"),
	}

	// Nodes with a join token form no cluster, so they get the settings at a restart.
	for _, m := range s.Members {
		m.Flags = []string{keyFlag}
	}
	s.start()
	s.awaitVoters()
	s.Kill()
	for _, m := range s.Members {
		m.Flags, m.Env = slices.Clone(flags), env
	}
	s.Members[1].Flags = append(s.Members[1].Flags, "--http-advertise", "http://ann:"+p.secret("password of the advertised URL")+"@"+s.Members[1].HTTP)
	s.start()

	var made struct{ Key string }
	require.NoError(t, json.Unmarshal([]byte(s.must("POST /accounts/root/api-keys/job", `{"password": "`+testnode.Password+`"}`)), &made))
	p[strings.TrimPrefix(made.Key, "dapple_root_")], p[s.root] = "API key", "root's token"
	s.must("POST /config", `{"site": {"password": "`+p.secret("option of Rucio")+`"}}`)

	encode := base64.RawURLEncoding.EncodeToString
	foreign := encode([]byte(`{"alg":"RS256"}`)) + "." + encode(fmt.Appendf(nil, `{"iss":%q}`, issuer)) + "." + p.secret("OIDC token")
	for node := range s.Members {
		s.send(node, made.Key, "GET /accounts/whoami?access_token="+s.root, "", "X-Request-Id", made.Key)
		s.send(node, foreign, "GET /accounts/whoami", "")
		s.awaitLog(node, "an OIDC issuer does not answer")
		s.awaitLog(node, storeKey) // the log itself has the secrets, which the collector has echoed
	}
	require.Eventually(t, func() bool { return strings.Contains(s.must("GET /cluster/status", ""), "backup_failed") }, patience, poll)

	code, output := s.dappleAs("root", made.Key, s.Members[0].URL(), "cluster", "debug", "by-key.tar.gz")
	require.NotZero(t, code)
	require.Contains(t, output, "An API key can not administer")

	s.mustDapple(0, "cluster", "debug", "debug.tar.gz")
	files := s.unpack("debug.tar.gz")
	requireMembers(t, files, "n1", "n2")
	for name, content := range files {
		for secret, purpose := range p {
			assert.False(t, strings.Contains(content, secret), "%s has the secret %s", name, purpose)
		}
	}

	warnings := files["members/n1/warnings.log"] + files["members/n2/warnings.log"]
	for _, kept := range []string{"an OIDC issuer does not answer", "a backup has failed", "collector", "echoed", "slow request"} {
		assert.Contains(t, warnings, kept)
	}
	assert.Contains(t, files["members/n1/status.json"], "echoed")
	assert.Contains(t, files["members/n1/settings.json"], "http://***@"+host+"/realm=dapple")
	requireEveryFlag(t, files["members/n1/settings.json"])
}

// The main log gets the lines that the audit log does not accept, with the new values of options.
func TestArchiveHasNoSecretOfAMissingAuditLine(t *testing.T) {
	s, p := newSite(t, 1), planted{}
	audit := filepath.Join(s.home, "audit")
	require.NoError(t, syscall.Mkfifo(audit, 0o600)) // it never gets a reader
	s.Members[0].Flags = []string{"--audit-log", audit}
	s.start()

	s.must("POST /config", `{"site": {"password": "`+p.secret("option in a body")+`"}}`)
	s.must("PUT /config/site/token/"+p.secret("option in a path"), "")
	for secret := range p {
		s.awaitLog(0, secret)
	}

	s.mustDapple(0, "cluster", "debug", "debug.tar.gz")
	warnings := s.unpack("debug.tar.gz")["members/n1/warnings.log"]
	assert.Contains(t, warnings, "the audit log lacks a line")
	assert.NotContains(t, warnings, "change=", "it would be a list of bytes, in which no search finds a secret")
	for secret, purpose := range p {
		assert.NotContains(t, warnings, secret, purpose)
	}
}

// requireEveryFlag checks that the settings have the names that the manual gives to the flags of serve.
func requireEveryFlag(t *testing.T, settingsFile string) {
	t.Helper()
	var settings map[string]any
	require.NoError(t, json.Unmarshal([]byte(settingsFile), &settings))
	manual, err := os.ReadFile("../../docs/reference/flags.md")
	require.NoError(t, err)

	flags := regexp.MustCompile("(?m)^\\| `--([a-z0-9-]+)").FindAllStringSubmatch(string(manual), -1)
	require.Greater(t, len(flags), 60)
	ofTheProcess := []string{"config", "check", "root-password-file"}
	for _, flag := range flags {
		if _, found := settings[flag[1]]; !found {
			assert.Contains(t, ofTheProcess, flag[1])
		}
	}
}
