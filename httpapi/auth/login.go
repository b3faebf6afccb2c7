package auth

import (
	"net/http"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// The methods of logging in, as the metrics name them.
const (
	methodUserpass = "userpass"
	methodX509     = "x509"
	methodOIDC     = "oidc"
)

// loginUserpass gives a token for a user name and a password. It writes nothing to the log.
func (s *Service) loginUserpass(req *edge.Request) {
	username := req.GetHeader("X-Rucio-Username")
	s.answerLogin(req, methodUserpass, func() (*granted, error) {
		attempt, err := s.beginAttempt(req, username)
		if err != nil {
			return nil, err
		}
		failed := true // a panic counts as a failed attempt
		defer func() { attempt.settle(failed) }()
		grant, err := s.login(req, attempt, req.GetHeader("X-Rucio-Account"), username, req.GetHeader("X-Rucio-Password"))
		failed = edge.CodeOf(err) == command.CodeCannotAuthenticate && !isUndecided(err)
		return grant, err
	})
}

// answerLogin runs a login of any method, counts it in the metrics, and writes the response.
func (s *Service) answerLogin(req *edge.Request, method string, login func() (*granted, error)) {
	req.Header("Cache-Control", "no-store")
	grant, err := login()
	s.count(method, err)
	if err != nil {
		req.Fail(err)
		return
	}
	answerGrant(req, grant)
}

// count counts an attempt to log in.
func (s *Service) count(method string, err error) {
	outcome := "failed"
	switch code := edge.CodeOf(err); {
	case err == nil:
		outcome = "ok"
	case isUndecided(err):
		outcome = "undecided"
	case code == command.CodeCannotAuthenticate:
		outcome = "refused"
	case code == command.CodeOverloaded:
		outcome = "overloaded"
	}
	s.logins.WithLabelValues(method, outcome).Inc()
}

// answerGrant writes the response to a successful login, with the token in its headers.
func answerGrant(req *edge.Request, grant *granted) {
	req.Header(rucio.HeaderToken, grant.token)
	req.Header(rucio.HeaderExpires, rucio.FormatTime(grant.expires))
	req.Header(rucio.HeaderAccount, grant.account)
	req.Write(http.StatusOK, edge.TypeBytes, nil)
}

// granted is the result of a successful login.
type granted struct {
	account, token string
	// expires is the token's expiry time in microseconds.
	expires int64
}

// login checks a password and issues a token. If the account is empty, chooseAccount finds it.
func (s *Service) login(req *edge.Request, attempt passwordAttempt, accountName, username, secret string) (*granted, error) {
	if username == "" || secret == "" {
		return nil, command.Errorf(command.CodeCannotAuthenticate, "Cannot authenticate without passing all required arguments")
	}
	if err := s.node.RequireCluster(); err != nil {
		return nil, err
	}
	hash, err := s.passwordHash(username)
	if err != nil {
		return nil, err
	}
	good, err := attempt.matches(secret, hash)
	if err != nil {
		return nil, err
	}
	if !good {
		return nil, errNotGranted(accountName)
	}
	v, err := s.node.Reader().View()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	identity, err := account.GetIdentity(v, account.IdentityUserpass, username)
	switch {
	case edge.CodeOf(err) == command.CodeIdentityNotFound, err == nil && identity.PasswordHash != hash:
		return nil, errNotGranted(accountName)
	case err != nil:
		return nil, err
	}
	return s.grant(req, v, identity, accountName)
}

func errNotGranted(account string) error {
	if account == "" {
		return command.Errorf(command.CodeCannotAuthenticate, "Cannot authenticate with given credentials")
	}
	return command.Errorf(command.CodeCannotAuthenticate, "Cannot authenticate to account %s with given credentials", account)
}

// grant issues a token for an authenticated identity. If the account is empty, chooseAccount finds it.
func (s *Service) grant(req *edge.Request, v state.View, identity *account.Identity, account string) (*granted, error) {
	account, err := chooseAccount(v, identity, account, nil)
	if err != nil {
		return nil, err
	}
	token, expires, err := s.tokens.issue(v, account, identity)
	if err != nil {
		return nil, err
	}
	req.SetIndex(v.Index())
	return &granted{account: account, token: token, expires: expires.UnixMicro()}, nil
}
