package console

import (
	"net/http"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/client"
)

// apiKey is a row in an account's list of API keys.
type apiKey struct {
	client.APIKey
	Expired, EndsSoon bool
}

// readAPIKeys returns the keys of an account. shown is false if the user may not see them.
func (p *page) readAPIKeys(name string) (keys []apiKey, shown bool, err error) {
	if !p.Admin && name != p.Account {
		return nil, false, nil
	}
	all, err := p.api().APIKeys(p.ctx(), name)
	if statusOf(err) == http.StatusForbidden {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	for _, key := range all {
		ends, err := time.Parse(time.RFC1123, key.Expires)
		if err != nil {
			return nil, false, err
		}
		left := time.Until(ends)
		keys = append(keys, apiKey{APIKey: key, Expired: left <= 0, EndsSoon: left < apikey.Notice})
	}
	return keys, true, nil
}

// addAPIKey makes a key, and responds with the only page that ever shows it.
func (a *actionPage) addAPIKey(p *page) error {
	var made struct{ Name, Key string }
	request, err := a.Check(a.Values)
	if err == nil {
		err = p.submit(request, &made)
	}
	a.recordRequest(p) // replaces the recorded call, which has the password
	if err != nil {
		return a.renderForm(p, err)
	}
	return p.renderPage("api_key", made)
}
