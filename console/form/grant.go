package form

import (
	"net/http"
	"net/url"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
)

var grantFields = []Field{
	{Name: "account", Label: "Account", Required: true, Suggest: "accounts"},
	{Name: "scope", Label: "Scope", Required: true},
}

var grantActions = map[string]Action{
	"grant-scope": {
		Title: "Grant a scope", Button: "Grant scope", Said: "{account} may read {scope}.",
		Explain: "{account} can read all names, URLs and metadata in this scope, and change nothing there.",
		Fields:  grantFields,
		Command: func(v url.Values) []string { return []string{"account", "grant", v.Get("account"), v.Get("scope")} },
		Request: func(v url.Values) (Request, error) {
			return Request{http.MethodPost, grantPath(v), map[string]string{"value": "true"}}, nil
		},
	},
	"revoke-scope": {
		Title: "Revoke a grant", Button: "Revoke grant", Danger: true, Said: "{account} no longer has a grant for {scope}.",
		Explain: "{account} loses its grant to read {scope}.",
		Fields:  grantFields,
		Command: func(v url.Values) []string {
			return []string{"account", "grant", "--revoke", v.Get("account"), v.Get("scope")}
		},
		Request: func(v url.Values) (Request, error) { return Request{http.MethodDelete, grantPath(v), nil}, nil },
	},
}

func grantPath(v url.Values) string {
	return Path("accounts", v.Get("account"), "attr", rseattr.ReadGrant+v.Get("scope"))
}
