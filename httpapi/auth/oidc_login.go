package auth

import (
	"cmp"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// oidcLogin is the state of a login at an issuer. No node stores it: the browser and the client carry it,
// encrypted. So any node can continue the login, and clients cannot exhaust a node's memory.
type oidcLogin struct {
	Ends   int64  `json:"e"` // when the current stage of the login expires, in seconds since 1970
	Issuer string `json:"i"` // configured name of the OIDC issuer at which the user logs in
	// Account is the account that the client asked for, or "" for the identity's default.
	Account string `json:"a,omitempty"`
	// Poll is the random key under which the completed login is stored until the client fetches its token. It is nil
	// unless the client polls for that token while the user logs in with a browser.
	Poll []byte `json:"p,omitempty"`
	// From is the network address of the polling client that began the login.
	From string `json:"f,omitempty"`
	// Console is the console page to open after the login, or "" if the client is not the web console.
	Console string `json:"c,omitempty"`
	// Verifier is the secret of PKCE, and Nonce ties the login to a browser. They are set when the browser
	// is redirected to the issuer.
	Verifier string `json:"v,omitempty"`
	Nonce    string `json:"n,omitempty"`
	// Identity is the user's identity at the OIDC issuer, set once the issuer has authenticated the user. Proved
	// records when that happened, as the timestamp of the latest Raft log entry.
	Identity string `json:"s,omitempty"`
	Proved   int64  `json:"t,omitempty"`
}

// stage names a step of an OIDC login. Login state that was encrypted for one stage is not valid at another.
type stage string

const (
	stageBegun    stage = "begun"     // the encrypted login state is in the URL that the user opens in a browser
	stageAtIssuer stage = "at issuer" // the encrypted login state is in the OAuth parameter "state"
	stageDone     stage = "done"      // the encrypted login state is the code that the client redeems for a token
)

// loginTime is the time limit for each stage of a login. Rucio's client polls for three minutes.
const loginTime = 5 * time.Minute

// sealLogin encrypts the state of an OIDC login in progress, so that only nodes of this cluster can read it.
func (s *Service) sealLogin(now stage, login oidcLogin) (string, error) {
	keys, err := s.signingKeys()
	if err != nil {
		return "", err
	}
	login.Ends = s.tokens.now().Add(loginTime).Unix()
	text, err := json.Marshal(login)
	if err != nil {
		return "", err
	}
	box, err := newLoginCipher(&keys[len(keys)-1])
	if err != nil {
		return "", err
	}
	return base64.RawURLEncoding.EncodeToString(box.Seal(nil, nil, text, []byte(now))), nil
}

// unsealLogin decrypts login state that sealLogin has encrypted for the same stage. It refuses any other text, and
// logins that have expired.
func (s *Service) unsealLogin(now stage, text string) (login oidcLogin, err error) {
	keys, err := s.signingKeys()
	if err != nil {
		return login, err
	}
	sealed, err := base64.RawURLEncoding.DecodeString(text)
	// Base64 decoding accepts several spellings of the same bytes. Accept only the canonical one, or a single-use code
	// could be redeemed again under another spelling.
	canonical := err == nil && base64.RawURLEncoding.EncodeToString(sealed) == text
	for i := 0; i < len(keys) && canonical; i++ {
		box, err := newLoginCipher(&keys[i])
		if err != nil {
			return login, err
		}
		plain, err := box.Open(nil, nil, sealed, []byte(now))
		if err == nil && json.Unmarshal(plain, &login) == nil && s.tokens.now().Unix() < login.Ends {
			return login, nil
		}
	}
	return login, errCannotAuthenticate("this login is not valid, or took longer than %.0f minutes; begin again", loginTime.Minutes())
}

// signingKeys returns the keys with which the cluster signs tokens. There is at least one.
func (s *Service) signingKeys() ([]account.SigningKey, error) {
	v, err := s.shared.Reader().View()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	keys, err := account.SigningKeys(v)
	if err == nil && len(keys) == 0 {
		err = errNoSigningKey()
	}
	return keys, err
}

// newLoginCipher returns an AES-GCM cipher with a key derived from a signing key.
func newLoginCipher(key *account.SigningKey) (cipher.AEAD, error) {
	secret, err := hkdf.Key(sha256.New, key.Seed, nil, "dapple: logins at issuers", 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(secret)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// The headers of an OIDC login. All are Rucio's, except headerConsole, which names the console page to open afterwards.
const (
	headerLoginURL  = "X-Rucio-OIDC-Auth-URL"
	headerIssuer    = "X-Rucio-Client-Authorize-Issuer"
	headerPolling   = "X-Rucio-Client-Authorize-Polling"
	headerAutomatic = "X-Rucio-Client-Authorize-Auto"
	headerFetch     = "X-Rucio-Client-Fetch-Token"
	headerConsole   = "X-Dapple-Console"
)

// consoleRoot is the path below which all pages of the console are.
const consoleRoot = "/ui/"

// beginOIDC starts an OIDC login, and responds with the URL that the user must open in a browser. It neither
// contacts the issuer nor stores anything.
func (s *Service) beginOIDC(req *edge.Request) {
	req.Header("Cache-Control", "no-store")
	client, err := s.oidcClient(req.GetHeader(headerIssuer))
	if err == nil && strings.EqualFold(req.GetHeader(headerAutomatic), "true") {
		err = errCannotAuthenticate("the password of an issuer is for its own pages alone: log in with a browser, without auth_oidc_username")
	}
	if err != nil {
		req.Fail(err)
		return
	}
	login := oidcLogin{Issuer: client.name, Account: req.GetHeader("X-Rucio-Account")}
	if next := req.GetHeader(headerConsole); strings.HasPrefix(next, consoleRoot) {
		login.Console = next
	} else if strings.EqualFold(req.GetHeader(headerPolling), "true") {
		login.Poll, login.From = make([]byte, 16), req.ClientNetwork()
		_, _ = rand.Read(login.Poll) // never fails
	}
	text, err := s.sealLogin(stageBegun, login)
	if err != nil {
		req.Fail(err)
		return
	}
	req.Header(headerLoginURL, client.base+"/auth/oidc_redirect?"+text)
	req.Write(http.StatusOK, edge.TypeBytes, nil)
}

// oidcClient returns this cluster's registration at the issuer with the given name or URL. "" selects the default issuer.
func (s *Service) oidcClient(name string) (*oidcClient, error) {
	if len(s.clients) == 0 {
		return nil, errCannotAuthenticate("this cluster has no issuer to log in at; its operator can name one in --oidc-client-file")
	}
	if name == "" {
		return s.clients[0], nil
	}
	known := make([]string, len(s.clients))
	for i, c := range s.clients {
		if strings.EqualFold(c.name, name) || c.issuer.url == name {
			return c, nil
		}
		known[i] = c.name
	}
	return nil, errCannotAuthenticate("there is no issuer %.64q to log in at, only %s", name, strings.Join(known, ", "))
}

// redirectOIDC redirects a browser to the OIDC issuer's login page. If the request's header
// X-Rucio-Client-Fetch-Token is true, it instead responds with the token of a completed login.
func (s *Service) redirectOIDC(req *edge.Request) {
	req.Header("Cache-Control", "no-store")
	if strings.EqualFold(req.GetHeader(headerFetch), "true") {
		s.fetchOIDC(req)
		return
	}
	login, target, err := s.issuerURL(req)
	switch {
	case err != nil:
		s.writeFailurePage(req, &login, err)
	case login.Poll == nil:
		req.Header("Location", target)
		req.WriteText(http.StatusSeeOther, "")
	default:
		// Ask the user to confirm the login. The program that began it polls for the token of any user who opens
		// this URL and logs in, so an attacker could begin a login and send the URL to a victim.
		writeLoginPage(req, http.StatusOK, &loginPage{
			Title: "Log in a program?",
			Text: "A program at " + login.From + " asks to act as you. If you have not started it yourself just now, close this page: " +
				"a stranger is trying to get into your account.",
			Links: []loginLink{{"I have started it: log in at " + login.Issuer, target}},
		})
	}
}

// issuerURL returns the issuer's login URL for a browser. It also sets a cookie with a secret that ties the login to
// that browser.
func (s *Service) issuerURL(req *edge.Request) (login oidcLogin, target string, err error) {
	if login, err = s.unsealLogin(stageBegun, req.Request.URL.RawQuery); err != nil {
		return login, "", err
	}
	client, err := s.oidcClient(login.Issuer)
	if err != nil {
		return login, "", err
	}
	provider, err := client.issuer.discoverProvider()
	if err == nil && !isWebURL(provider.Endpoint().AuthURL) {
		err = errors.New("its configuration has no authorization_endpoint")
	}
	if err != nil {
		return login, "", s.reportIssuerUnreachable(client.issuer.url, err)
	}
	secret := client.browserSecret(req)
	if secret == "" {
		secret = rand.Text()
	}
	login.Verifier, login.Nonce = oauth2.GenerateVerifier(), nonceOf(secret)
	state, err := s.sealLogin(stageAtIssuer, login)
	if err != nil {
		return login, "", err
	}
	client.setCookie(req, client.secretCookie(), "/", secret, s.tokens.now().Add(2*loginTime))
	return login, client.oauthConfig(provider, s.scopes).AuthCodeURL(state, oidc.Nonce(login.Nonce), oauth2.S256ChallengeOption(login.Verifier)), nil
}

// fetchOIDC responds with the token of a completed OIDC login. The client sends either the code that the browser
// showed to its user or, if it polls, the login URL that the user opened.
func (s *Service) fetchOIDC(req *edge.Request) {
	grant, err := s.redeemCode(req)
	if err != nil {
		req.Fail(err)
		return
	}
	writeToken(req, grant)
}

func (s *Service) redeemCode(req *edge.Request) (*issuedToken, error) {
	code := req.Request.URL.RawQuery
	if begun, err := s.unsealLogin(stageBegun, code); err == nil && begun.Poll != nil {
		var found bool
		if code, found, err = s.loadStored(begun.Poll); err != nil || !found {
			return nil, cmp.Or(err, errCannotAuthenticate("the user has not logged in yet"))
		}
	}
	done, err := s.unsealLogin(stageDone, code)
	if err != nil {
		return nil, err
	}
	grant, err := s.grantOIDC(req, &done)
	if err != nil {
		return nil, err
	}
	// Record the code as used, so that it works only once: it may appear in the logs of proxies.
	used := sha256.Sum256([]byte(code))
	return grant, s.storeOnce(req, used[:16], "")
}
