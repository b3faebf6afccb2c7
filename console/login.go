package console

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/console/form"
)

// tokenCookie holds the API token. Scripts cannot read it. Browsers send it with links from other
// sites, but not with their forms.
const tokenCookie = "dapple-console"

// loginForm holds the data that the login page shows.
type loginForm struct {
	Next, User, Account string
	// Accounts lists the choices if the user has several accounts.
	Accounts []string
	// Certificate is set if the browser has sent a client certificate.
	Certificate bool
	// Issuers are the OpenID Connect issuers at which the user can log in.
	Issuers []string
	// Problem is an error message that belongs to no particular field.
	Problem string
}

func (p *page) loginForm() *loginForm {
	return &loginForm{
		Issuers: p.console.Issuers, Next: p.r.FormValue("next"), User: p.r.PostFormValue("user"), Account: p.r.PostFormValue("account"),
		Certificate: p.r.TLS != nil && len(p.r.TLS.PeerCertificates) > 0 || p.r.Header.Get(headerCertificate) == "SUCCESS",
	}
}

// readForm parses the form of the request. A parse error becomes the response.
func (p *page) readForm() error { return formError(p.r.ParseForm()) }

// formError converts an error from reading a body into an error with status 400 or 413. It returns nil for nil.
func formError(err error) error {
	if err == nil {
		return nil
	}
	if statusOf(err) == http.StatusRequestEntityTooLarge {
		return fmt.Errorf("%w: the limit of a form is %d bytes", err, maxForm)
	}
	return refuse(http.StatusBadRequest, "the form cannot be read: %v", err)
}

func showLogin(p *page) error {
	p.Title = "Log in"
	return p.renderPage("login", p.loginForm())
}

// logIn gets a token with the login method that the form selects, and stores it in a cookie.
func logIn(p *page) error {
	if err := p.readForm(); err != nil {
		return err
	}
	p.Title = "Log in"
	login := p.loginForm()
	header := http.Header{}
	if login.Account != "" {
		header.Set(headerAccount, login.Account)
	}
	route := "/auth/userpass"
	switch p.r.PostFormValue("method") {
	case "certificate":
		route = "/auth/x509"
	case "token":
		text := strings.TrimSpace(p.r.PostFormValue("token"))
		if owner := apikey.Account(text); owner != "" { // get a token, so that the browser does not store the key
			header.Set("X-Rucio-Username", owner)
			header.Set("X-Rucio-Password", text)
		} else {
			route, p.token = "/auth/validate", text
		}
	default:
		header.Set("X-Rucio-Username", login.User)
		header.Set("X-Rucio-Password", p.r.PostFormValue("password"))
	}
	got, err := p.askForLogin(route, header)
	if err != nil {
		return p.refuseLogin(login, err)
	}
	token := cmp.Or(got.Get(headerToken), p.token)
	http.SetCookie(p.w, p.newTokenCookie(token, tokenExpiry(got)))
	return p.redirectTo(localPath(login.Next))
}

// askForLogin sends the one request of a login, and returns the headers of the response. Client.LogIn would add a second
// request, and lacks the logins at an issuer.
func (p *page) askForLogin(route string, header http.Header) (http.Header, error) {
	via := &apiTransport{page: p, header: header}
	err := via.newClient().Call(p.ctx(), http.MethodGet, segmentsOf(route), nil, nil)
	return via.answered, err
}

// logInAtIssuer redirects the browser to an OpenID Connect issuer. The browser returns to the API,
// which sets the token cookie and redirects to the page that the user wanted.
func logInAtIssuer(p *page) error {
	header := http.Header{"X-Rucio-Client-Authorize-Issuer": {p.Query("name")}, "X-Dapple-Console": {localPath(p.Query("next"))}}
	got, err := p.askForLogin("/auth/oidc", header)
	if err != nil {
		p.Title = "Log in"
		return p.refuseLogin(p.loginForm(), err)
	}
	return p.redirectTo(got.Get("X-Rucio-Oidc-Auth-Url"))
}

// refuseLogin shows the login form again with the error.
func (p *page) refuseLogin(login *loginForm, err error) error {
	refusal := refusalOf(err)
	status := refusal.Status
	switch method := p.r.PostFormValue("method"); {
	case status == http.StatusPartialContent:
		for _, name := range refusal.Accounts {
			login.Accounts = append(login.Accounts, strings.TrimSpace(name))
		}
		status, login.Problem = http.StatusOK, "You have several accounts: choose one and enter your password again."
	case apikey.Account(cmp.Or(p.r.PostFormValue("token"), p.r.PostFormValue("password"))) != "":
		login.Problem = refusal.Message // says whether the key has expired
	case status == http.StatusUnauthorized && method == "token":
		p.Wrong = &form.Problem{Field: "token", Text: "This token is not valid, or it has expired."}
	case status == http.StatusUnauthorized && method == "" && login.User != "":
		p.Wrong = &form.Problem{Field: "password", Text: "The user name or the password is not correct."}
		if login.Account != "" {
			p.Wrong.Text = "The user name, the password or the account is not correct."
		}
	default:
		login.Problem = refusal.Message
	}
	return p.renderAs(status, "login", login)
}

// tokenExpiry returns the expiry time of the token in the headers of a login response, or zero if it is unknown.
func tokenExpiry(got http.Header) time.Time {
	ends, err := time.Parse("Mon, 02 Jan 2006 15:04:05 UTC", got.Get("X-Rucio-Auth-Token-Expires"))
	if err != nil {
		return time.Time{}
	}
	return ends
}

// renewLogin extends the user's token and updates its cookie when the user opens a page. Background requests of
// scripts do not renew the token, so an idle login expires.
func (p *page) renewLogin() {
	if p.r.Method != http.MethodGet || p.fromScript() || !strings.Contains(p.r.Header.Get("Accept"), "text/html") {
		return
	}
	renewed, err := p.quietAPI().Renew(p.ctx())
	if err != nil {
		return // renewal failed, so the login lasts until the current token expires
	}
	if renewed.Token != p.token {
		p.token = renewed.Token
		http.SetCookie(p.w, p.newTokenCookie(renewed.Token, renewed.Expires))
	}
}

// newTokenCookie returns the cookie for a token. If ends is zero, the cookie lasts until the browser closes.
func (p *page) newTokenCookie(token string, ends time.Time) *http.Cookie {
	return &http.Cookie{
		Name: tokenCookie, Value: token, Path: Root, Expires: ends,
		HttpOnly: true, SameSite: http.SameSiteLaxMode, Secure: strings.HasPrefix(p.Origin(), "https:"),
	}
}

// localPath returns next if it is a page of the console other than the login, and otherwise Root. This
// prevents redirects to other sites.
func localPath(next string) string {
	to, err := url.Parse(next)
	// Check the raw text, not the parsed path: browsers treat ///host/... as a link to another host.
	if err != nil || !strings.HasPrefix(next, Root) {
		return Root
	}
	if strings.Contains(next, `\`) || to.Path != Root && !strings.HasPrefix(path.Clean(to.Path), Root) ||
		strings.HasPrefix(to.Path, Root+"login") {
		return Root
	}
	return next
}

// logOut revokes the token and deletes its cookie. It never revokes an API key.
func logOut(p *page) error {
	if cookie, err := p.r.Cookie(tokenCookie); err == nil && apikey.Account(cookie.Value) == "" {
		p.token = cookie.Value
		err := p.api().RevokeToken(p.ctx(), p.token)
		if err != nil && statusOf(err) >= http.StatusInternalServerError {
			return refuse(statusOf(err), "you are still logged in, since the token could not be revoked: %s; try again", messageOf(err))
		} // if the API refuses to revoke the token (4xx), as for an expired one, still delete the cookie
	}
	gone := p.newTokenCookie("", time.Time{})
	gone.MaxAge = -1
	http.SetCookie(p.w, gone)
	return p.redirectTo(Root + "login")
}
