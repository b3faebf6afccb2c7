package cli

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// A file that an editor on Windows has written has the same secret.
func TestReadSecret(t *testing.T) {
	file := filepath.Join(t.TempDir(), "password")
	for text, want := range map[string]string{"a b": "a b", "a\n": "a", "\ufeffa\r\n": "a", "\xff\xfea\x00\xe4\x00\r\x00\n\x00": "aä", "\xfe\xff\x00a": "a", "\xe4 ": "\xe4 "} {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		got, err := ReadSecret(file)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	require.NoError(t, os.WriteFile(file, []byte("\n"), 0o600))
	_, err := ReadSecret(file)
	require.EqualError(t, err, file+" is empty")
	_, err = ReadSecret(file + ".none")
	require.ErrorContains(t, err, file+".none")
}

// A command that works for longer than its token lasts gets another one, which is saved at once.
func TestLoginIsKeptWhileACommandWorks(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	now := time.Now()
	tokenUntil := func(end time.Time) string {
		claims := jwt.RegisteredClaims{IssuedAt: jwt.NewNumericDate(now.Add(-time.Hour)), ExpiresAt: jwt.NewNumericDate(end)}
		text, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte("key"))
		require.NoError(t, err)
		return text
	}
	first, second := tokenUntil(now.Add(time.Minute)), tokenUntil(now.Add(24*time.Hour))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Rucio-Auth-Token", second)
		w.Header().Set("X-Rucio-Auth-Token-Expires", now.Add(24*time.Hour).UTC().Format("Mon, 02 Jan 2006 15:04:05 UTC"))
	}))
	t.Cleanup(server.Close)
	all, err := readContexts()
	require.NoError(t, err)
	all.Current, all.Saved["one"] = "one", &savedLogin{URLs: []string{server.URL}, Token: first}
	require.NoError(t, all.write())
	api, err := client.New(client.Config{URLs: []string{server.URL}, Token: first})
	require.NoError(t, err)
	t.Cleanup(api.Close)

	stop := keepLogin(api, "", first, time.Millisecond)
	require.Eventually(t, func() bool {
		saved, err := readContexts()
		return err == nil && saved.Saved["one"].Token == second
	}, time.Minute, 5*time.Millisecond)
	require.Equal(t, second, stop())
}

func TestPasswordsThatNoLoginCanSend(t *testing.T) {
	file := filepath.Join(t.TempDir(), "password")
	for text, cause := range map[string]string{"secret1234 \r\n": "ends with a space", " secret1234": "begins", "secret\nuser: x\n": "more than one line"} {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		_, err := (&NewPassword{NewPasswordFile: file}).ReadNew(&Streams{})
		require.ErrorContains(t, err, cause)
		_, err = (&Password{PasswordFile: file}).ReadPassword(&Streams{}, "joe")
		require.Equal(t, cause == "more than one line", err != nil, "HTTP drops the spaces, so such a file logs in")
	}
}
