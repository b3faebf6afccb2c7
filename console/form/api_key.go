package form

import (
	"net/http"
	"net/url"
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/apikey"
)

const secondsPerDay = 24 * 3600

var apiKeyActions = map[string]Action{
	"add-api-key": {
		Title: "New API key", Button: "Make key",
		Explain: "A program with this key acts as {account}, but cannot administer. The key also ends if your password changes, or your login is removed.",
		Fields: []Field{
			{Name: "account", Label: "Account", Required: true},
			{Name: "name", Label: "Name", Required: true, Help: "The logs show this name."},
			{Name: "days", Label: "Lifetime in days", Kind: "number", Required: true, Default: "90"},
			{Name: "read_only", Label: "Read-only", Kind: "checkbox", Choices: []string{"yes", "no"}, Default: "no"},
			{Name: "password", Label: "Your password", Kind: "password", Required: true},
		},
		Command: func(v url.Values) []string {
			words := []string{"account", "api-key", "add", v.Get("name"), "--lifetime", v.Get("days") + "d"}
			if v.Get("read_only") == "yes" {
				words = append(words, "--read-only")
			}
			return words
		},
		Request: func(v url.Values) (Request, error) {
			days, _ := strconv.Atoi(v.Get("days")) // the result for an invalid number is out of range
			if days < 1 || days > apikey.MaxSeconds/secondsPerDay {
				return Request{}, Wrong("days", "A key lasts from 1 to 366 days.")
			}
			body := map[string]any{"password": v.Get("password"), "lifetime": days * secondsPerDay, "read_only": v.Get("read_only") == "yes"}
			return apiKeyRequest(http.MethodPost, v, body)
		},
	},
	"revoke-api-key": {
		Title: "Revoke an API key", Button: "Revoke key", Danger: true, Said: "The API key {name} is revoked.",
		Explain: "Programs with the key {name} can no longer act as {account}.",
		Fields:  []Field{{Name: "account", Label: "Account", Required: true}, {Name: "name", Label: "Name", Required: true}},
		Command: func(v url.Values) []string {
			return []string{"account", "api-key", "revoke", v.Get("name"), "--owner", v.Get("account")}
		},
		Request: func(v url.Values) (Request, error) { return apiKeyRequest(http.MethodDelete, v, nil) },
	},
}

func apiKeyRequest(method string, v url.Values, body any) (Request, error) {
	if apikey.CheckName(v.Get("name")) != nil {
		return Request{}, Wrong("name", "Choose a name of up to 64 letters, digits, _, - and dots that begins with a letter or digit.")
	}
	return Request{method, Path("accounts", v.Get("account"), "api-keys", v.Get("name")), body}, nil
}
