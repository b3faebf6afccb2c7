package testnode

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"
)

// LogIn returns a token of an account that has the identity user with the password Password. It asks once.
func LogIn(ctx context.Context, web *http.Client, url, account, user string) (token string, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/auth/userpass", nil)
	if err != nil {
		return "", err
	}
	request.Header = http.Header{"X-Rucio-Account": {account}, "X-Rucio-Username": {user}, "X-Rucio-Password": {Password}}
	response, err := web.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("log in as %s at %s: %s", account, url, response.Status)
	}
	return response.Header.Get("X-Rucio-Auth-Token"), nil
}

// AwaitLeader waits until the node at one of the URLs says that it is the leader, and returns the index of that URL.
// token must be an admin's.
func AwaitLeader(ctx context.Context, token string, urls []string) (int, error) {
	for {
		if leader := slices.IndexFunc(urls, func(url string) bool { return leads(ctx, token, url) }); leader >= 0 {
			return leader, nil
		}
		select {
		case <-time.After(pollPause):
		case <-ctx.Done():
			return 0, fmt.Errorf("none of %v is the leader: %w", urls, ctx.Err())
		}
	}
}

// leads gives up after a second, because the node may be frozen.
func leads(ctx context.Context, token, url string) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/cluster/status", nil)
	if err != nil {
		return false
	}
	request.Header.Set("X-Rucio-Auth-Token", token)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	var status struct{ Role string }
	return json.NewDecoder(response.Body).Decode(&status) == nil && status.Role == "leader"
}
