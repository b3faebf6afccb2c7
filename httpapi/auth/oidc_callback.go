package auth

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/limits"
)

// maxExchangesPerSource is the maximum number of concurrent logins from one client network that may wait for an
// OIDC issuer to exchange their authorization code.
const maxExchangesPerSource = 16

// consoleCookie is the name of the cookie in which package console keeps its token.
const consoleCookie = "dapple-console"

// finishOIDC handles the browser's redirect back from an OIDC issuer.
func (s *Service) finishOIDC(req *edge.Request) {
	req.Header("Cache-Control", "no-store")
	login, err := s.unsealLogin(stageAtIssuer, req.Query("state"))
	if err == nil {
		err = s.identifyUser(req, &login)
	}
	if err == nil {
		err = s.deliverToken(req, &login)
	}
	s.recordLogin(req, methodOIDC, err)
	if err != nil {
		s.writeFailurePage(req, &login, err)
	}
}

// identifyUser exchanges the authorization code at the issuer, and stores the user's identity in login.
func (s *Service) identifyUser(req *edge.Request, login *oidcLogin) error {
	client, err := s.oidcClient(login.Issuer)
	if err != nil {
		return err
	}
	if nonceOf(client.browserSecret(req)) != login.Nonce {
		return errOtherBrowser()
	}
	// Prevent an OAuth mix-up attack: a malicious OIDC issuer could redirect the browser to another issuer, and
	// then receive the authorization code that the other issuer grants.
	if answers := req.Query("iss"); answers != "" && answers != client.issuer.url {
		return errCannotAuthenticate("the response is from another issuer, %.256s; begin again", answers)
	}
	if failure := req.Query("error"); failure != "" {
		return errCannotAuthenticate("%s answers: %.256s", login.Issuer, cmp.Or(req.Query("error_description"), failure))
	}
	place, err := s.exchanges.TryTake(req.ClientNetwork(), 1)
	if err != nil {
		return limits.OverShare(limitIssuerLogins, 0, "too many logins from your network wait for %s; try again later (the limit is %d)", login.Issuer, maxExchangesPerSource)
	}
	defer place.Release()
	login.Identity, err = s.exchangeCode(req.Context(), client, req.Query("code"), login)
	login.Verifier, login.Nonce = "", ""
	return err
}

// deliverToken completes an OIDC login. The web console gets its token in a cookie; other clients fetch theirs
// with a code or by polling.
func (s *Service) deliverToken(req *edge.Request, login *oidcLogin) error {
	grant, err := s.grantOIDC(req, login)
	if err != nil {
		return err
	}
	client, err := s.oidcClient(login.Issuer)
	if err != nil {
		return err
	}
	if login.Console != "" {
		client.setCookie(req, consoleCookie, consoleRoot, grant.token, time.UnixMicro(grant.expires))
		req.Header("Location", login.Console)
		req.WriteText(http.StatusSeeOther, "")
		return nil
	}
	login.Account = grant.account
	code, err := s.sealLogin(stageDone, *login)
	if err != nil {
		return err
	}
	if login.Poll == nil {
		writeLoginPage(req, http.StatusOK, &loginPage{
			Title: "You are logged in", Text: "Copy this code to the program that waits for it. Keep it to yourself: it lets a program act as you.", Code: code,
		})
		return nil
	}
	if err := s.storeOnce(req, login.Poll, code); err != nil {
		return err
	}
	writeLoginPage(req, http.StatusOK, &loginPage{Title: "You are logged in", Text: "The program continues within a few seconds. You can close this page."})
	return nil
}

// grantOIDC issues a token for the user of a login.
func (s *Service) grantOIDC(req *edge.Request, login *oidcLogin) (*issuedToken, error) {
	v, err := s.shared.Reader().View()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	identity, err := account.GetIdentity(v, account.IdentityOIDC, login.Identity)
	if edge.CodeOf(err) == command.CodeIdentityNotFound {
		return nil, errCannotAuthenticate("no account has the identity %.512s: an admin can give it to yours", login.Identity)
	}
	if err != nil {
		return nil, err
	}
	_, now, err := kv.Clock(v)
	if err != nil {
		return nil, err
	}
	login.Proved = cmp.Or(login.Proved, now)
	grant, err := s.grantToken(req, v, identity, login.Account)
	if edge.CodeOf(err) == command.CodeCannotAuthenticate && !isAmbiguousAccount(err) {
		err = errCannotAuthenticate("the identity %.512s may not act as the account %.64s, or that is suspended; ask an admin",
			login.Identity, cmp.Or(login.Account, "that it has"))
	}
	if err != nil {
		return nil, err
	}
	from, err := account.TokensValidFrom(v, grant.account)
	if err == nil && login.Proved < from {
		err = errCannotAuthenticate("the tokens of account %.64s were revoked since this login; begin again", grant.account)
	}
	return grant, err
}

func errUsedLogin() error { return errCannotAuthenticate("this login was used already; begin again") }

// storeOnce replicates a text under a key to all nodes, where it expires after loginTime. It fails if the key is
// already in use. It stores the text in the idempotency record of a no-op command, because such records are
// replicated and expire automatically. The command runs as root, because a polling client may not know its account
// yet.
func (s *Service) storeOnce(req *edge.Request, key []byte, text string) error {
	// Check locally before proposing, so that replaying an old login code cannot make the Raft log grow.
	if _, found, err := s.loadStored(key); err != nil || found {
		return cmp.Or(err, errUsedLogin())
	}
	result, err := req.ProposeAs(account.Root, command.TypeOnce, &command.Once{
		Key: key, Fingerprint: []byte(text), Type: uint32(command.TypeSetMetadata), Window: loginTime.Microseconds(),
	})
	if edge.CodeOf(err) == command.CodeKeyReused || err == nil && result.Repeated {
		return errUsedLogin()
	}
	return err
}

// loadStored returns the temporary, replicated text that an OIDC login has stored under a key, or false if this
// node has none.
func (s *Service) loadStored(key []byte) (text string, found bool, err error) {
	v, err := s.shared.Reader().View()
	if err != nil {
		return "", false, err
	}
	defer v.Close()
	_, now, err := kv.Clock(v)
	if err != nil {
		return "", false, err
	}
	answer, found, err := account.FindAnswer(v, account.Root, key, now)
	return string(answer.Fingerprint), found, err
}

// secretCookie names the cookie that ties a login to a browser. Over HTTPS, the __Host- prefix keeps other
// hosts of the domain from setting it.
func (c *oidcClient) secretCookie() string {
	if c.usesHTTPS() {
		return "__Host-dapple-login"
	}
	return "dapple-login"
}

func (c *oidcClient) usesHTTPS() bool { return strings.HasPrefix(c.base, "https:") }

func (c *oidcClient) browserSecret(req *edge.Request) string {
	cookie, err := req.Request.Cookie(c.secretCookie())
	if err != nil {
		return ""
	}
	return cookie.Value
}

// setCookie sets a cookie that scripts cannot read, and that forms of other sites do not send.
func (c *oidcClient) setCookie(req *edge.Request, name, path, value string, ends time.Time) {
	http.SetCookie(req.Writer, &http.Cookie{
		Name: name, Value: value, Path: path, Expires: ends, HttpOnly: true, SameSite: http.SameSiteLaxMode, Secure: c.usesHTTPS(),
	})
}

// writeFailurePage responds to a failed login. A browser gets an HTML page if the user can act on the error, such
// as by choosing an account; otherwise the response is the usual API error.
func (s *Service) writeFailurePage(req *edge.Request, login *oidcLogin, err error) {
	status, _ := req.StatusOf(edge.CodeOf(err))
	var choice *ambiguousAccountError
	var over *limits.Error
	switch {
	case !strings.Contains(req.GetHeader("Accept"), "text/html"), errors.As(err, &over),
		status >= http.StatusInternalServerError && edge.CodeOf(err) != command.CodeOverloaded:
		req.Fail(err)
	case errors.As(err, &choice):
		s.writeAccountChoicePage(req, login, choice.accounts)
	default:
		page := &loginPage{Title: "You are not logged in", Text: strings.TrimPrefix(err.Error(), "Cannot authenticate: ")}
		if login.Console != "" {
			page.Links = []loginLink{{"Back to the login page", consoleRoot + "login?next=" + url.QueryEscape(login.Console)}}
		}
		writeLoginPage(req, status, page)
	}
}

// writeAccountChoicePage lets a user choose one of several accounts. The login then restarts with that account,
// usually without another prompt from the issuer.
func (s *Service) writeAccountChoicePage(req *edge.Request, login *oidcLogin, accounts []string) {
	page := &loginPage{Title: "Choose an account", Text: "You have several accounts, and none is your default."}
	client, err := s.oidcClient(login.Issuer)
	for _, name := range accounts {
		again := *login
		again.Account, again.Identity, again.Proved = name, "", 0
		var text string
		if err == nil {
			text, err = s.sealLogin(stageBegun, again)
		}
		if err != nil {
			req.Fail(err)
			return
		}
		page.Links = append(page.Links, loginLink{name, client.base + "/auth/oidc_redirect?" + text})
	}
	writeLoginPage(req, http.StatusOK, page)
}
