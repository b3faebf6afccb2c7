package mutation

import (
	"net/http"
	"strings"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// relogin makes the tokens of root and of the ordinary account work. A request may have revoked them, suspended or
// deleted the account, or taken its identity.
func (x *run) relogin() {
	x.login.Lock()
	defer x.login.Unlock()
	if !x.works(x.root.Load()) {
		x.root.Store(x.token("root", testcluster.User, testcluster.Password))
	}
	if !x.works(x.user.Load()) {
		x.status(x.root.Load(), http.MethodPut, "/accounts/joe", `{"status": "ACTIVE"}`)
		x.status(x.root.Load(), http.MethodPost, "/accounts/joe/identities", `{"identity": "joe", "authtype": "USERPASS", "email": "", "password": "long enough"}`)
		x.user.Store(x.token("joe", "joe", "long enough"))
	}
}

func (x *run) works(token *string) bool {
	return token != nil && x.status(token, http.MethodGet, "/accounts/root", "") == http.StatusOK
}

// status sends a proper request. It returns 0 if there is no answer.
func (x *run) status(token *string, method, path, body string) int {
	status, _ := x.ask(method, path, body, http.Header{"X-Rucio-Auth-Token": {*token}})
	return status
}

// token logs in. The token is empty if that is refused.
func (x *run) token(account, user, password string) *string {
	_, header := x.ask(http.MethodGet, "/auth/userpass", "", http.Header{"X-Rucio-Account": {account}, "X-Rucio-Username": {user}, "X-Rucio-Password": {password}})
	return new(header.Get("X-Rucio-Auth-Token"))
}

func (x *run) ask(method, path, body string, header http.Header) (int, http.Header) {
	request, err := http.NewRequestWithContext(x.t.Context(), method, x.urls[0]+path, strings.NewReader(body))
	if err != nil {
		return 0, nil
	}
	request.Header = header
	response, err := (&http.Client{Timeout: patience}).Do(request)
	if err != nil {
		return 0, nil
	}
	defer response.Body.Close()
	return response.StatusCode, response.Header
}
