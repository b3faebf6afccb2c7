package httpapi

import (
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// Every error has Rucio's JSON and spells its headers as Rucio does, with and without a token.
func TestUnknownPathsAndMethods(t *testing.T) {
	ts := newTestServer(t)
	check := func(got apitest.Answer, class string) {
		t.Helper()
		require.Equal(t, edge.TypeBytes, got.Header().Get("Content-Type"))
		body := got.Value(t).(map[string]any)
		require.Equal(t, class, body["ExceptionClass"])
		require.Equal(t, got.Raw("ExceptionMessage"), body["ExceptionMessage"])
		require.NotEmpty(t, body["ExceptionMessage"])
		require.Len(t, body, 2)
	}
	for _, path := range []string{"/nowhere", "/ping/x", "//nowhere", "/pin", "/auth", "/auth/nothing", "/openapi", "/archives/s"} {
		got := ts.Do("GET", path, "", func(r *http.Request) { r.Header.Del(rucio.HeaderToken) })
		check(got.Want(t, 404, "NotFound"), "NotFound")
	}
	anonymous := ts.Do("GET", "/accounts", "", func(r *http.Request) { r.Header.Del(rucio.HeaderToken) })
	require.Equal(t, `Bearer realm="dapple"`, anonymous.Want(t, 401, "CannotAuthenticate").Header().Get("WWW-Authenticate"))
	for request, allow := range map[string]string{
		"PATCH /ping": "GET, HEAD", "PROPFIND /ping": "GET, HEAD", "PATCH /replicas": "DELETE, POST, PUT", "DELETE /dids/s/n": "GET, HEAD, POST",
		"PUT /auth/userpass": "GET, HEAD, OPTIONS", "POST /dids/s/n/files": "GET, HEAD", "PUT /dids/s/n/dids/history": "GET, HEAD", "DELETE /replicas/s/n": "GET, HEAD",
		"OPTIONS /replicas": "DELETE, POST, PUT", "PUT /scopes": "GET, HEAD", "POST /archives/s/n/files": "GET, HEAD",
	} {
		method, path, _ := strings.Cut(request, " ")
		got := ts.Do(method, path, "").Want(t, 405, "UnsupportedOperation")
		require.Equal(t, allow, got.Header().Get("Allow"), request)
		check(got, "UnsupportedOperation")
	}

	// OPTIONS * has no path at all.
	recorder := httptest.NewRecorder()
	request := httptest.NewRequest("OPTIONS", "/", nil)
	request.URL.Path, request.RequestURI = "*", "*"
	ts.Handler().ServeHTTP(recorder, request)
	check(apitest.Answer{ResponseRecorder: recorder}.Want(t, 404, "NotFound"), "NotFound")
}

// Removing metadata without a key returns an error that says so.
func TestRemovalOfAnUnnamedKey(t *testing.T) {
	ts := newTestServer(t)
	for _, query := range []string{"", "?key="} {
		got := ts.Do("DELETE", "/dids/s/n/meta"+query, "").Want(t, 404, "KeyNotFound")
		require.Equal(t, "No key provided to remove", got.Value(t).(map[string]any)["ExceptionMessage"], query)
	}
}

// A client over a connection sees the names as they are spelled in the map of headers.
func TestHeadersAreSpelledAsRucioSpellsThem(t *testing.T) {
	ts := newAuthServer(t)
	address := strings.TrimPrefix(ts.Start(), "http://")
	ask := func(request string) string {
		t.Helper()
		connection, err := net.Dial("tcp", address)
		require.NoError(t, err)
		defer connection.Close()
		_, err = io.WriteString(connection, request+"\r\nHost: x\r\nConnection: close\r\n\r\n")
		require.NoError(t, err)
		text, err := io.ReadAll(connection)
		require.NoError(t, err)
		return string(text)
	}
	for _, request := range []string{"GET /nowhere HTTP/1.1", "PATCH /ping HTTP/1.1", "GET /dids/s/n HTTP/1.1", "GET /rules HTTP/1.1"} {
		text := ask(request)
		require.Contains(t, text, "\r\nExceptionClass: ", request)
		require.Contains(t, text, "\r\nExceptionMessage: ", request)
	}
	login := "GET /auth/userpass HTTP/1.1\r\nX-Rucio-Username: ddmlab\r\nX-Rucio-Password: secret"
	text := ask(login + "\r\nX-Rucio-Account: root")
	for _, name := range []string{"X-Rucio-Auth-Token", "X-Rucio-Auth-Token-Expires", "X-Rucio-Auth-Account"} {
		require.Contains(t, text, "\r\n"+name+": ")
	}
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "joe", Type: "USERPASS", Identity: "two", PasswordHash: apitest.HashOfSecret()})
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "root", Type: "USERPASS", Identity: "two"})
	require.Contains(t, ask(strings.Replace(login, "ddmlab", "two", 1)), "\r\nX-Rucio-Auth-Accounts: joe,root\r\n")
}

func TestInternalErrorsAreLoggedAndNotSent(t *testing.T) {
	ts := newTestServer(t)
	ts.Store.Fault = errors.New("disk of secret-host on fire")
	got := ts.Do("GET", "/cluster/digest", "").Want(t, 500, "RucioException")
	require.NotContains(t, got.Body.String()+got.Raw("ExceptionMessage"), "secret-host")
	require.Contains(t, ts.Logs.String(), "secret-host")
}
