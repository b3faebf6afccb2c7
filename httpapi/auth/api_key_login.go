package auth

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// loginWithKeyOrPassword logs in with a secret that has the form of an API key. An unknown key is tried
// as a password, which may have that form too. Keys cannot be guessed, so failed logins never lock a valid key out.
func (s *Service) loginWithKeyOrPassword(req *edge.Request, username, secret string) (*issuedToken, error) {
	grant, keyErr := s.loginWithAPIKey(req, username, secret)
	if keyErr == nil {
		return grant, nil
	}

	grant, err := s.tryKeyAsPassword(req, username, secret, keyErr)
	if err != nil && isWrongPassword(keyErr) {
		s.noteRefusedKey(req, secret)
	}
	return grant, err
}

// tryKeyAsPassword returns keyErr, the refusal of the secret as a key, unless the secret may be the user's password.
func (s *Service) tryKeyAsPassword(req *edge.Request, username, secret string, keyErr error) (*issuedToken, error) {
	if _, err := s.tokens.readAPIKey(secret); err == nil && username == apikey.Account(secret) {
		return nil, keyErr // the key is known, but has expired, for example
	}
	grant, err := s.tryPassword(req, username, secret)
	if isWrongPassword(err) {
		return nil, keyErr
	}
	return grant, err
}

// loginWithAPIKey issues a token that has the limits of a key, and ends with it.
func (s *Service) loginWithAPIKey(req *edge.Request, username, text string) (*issuedToken, error) {
	if err := s.shared.RequireCluster(); err != nil {
		return nil, err
	}
	owner := apikey.Account(text)
	if named := req.GetHeader("X-Rucio-Account"); username != owner || named != "" && named != owner {
		return nil, errCannotAuthenticate("with an API key, both the user name and the account must be the account that the key names; " +
			"with Dapple's clients, unset DAPPLE_USER and DAPPLE_ACCOUNT, or set them to that account")
	}
	held, err := s.tokens.verifyAPIKey(req, text)
	if err != nil {
		return nil, err
	}
	v, err := s.shared.Reader().View()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	token, expires, err := s.tokens.issueToken(v, owner, &account.Identity{Type: account.IdentityUserpass, Name: held.Identity}, held.APIKey)
	if err != nil {
		return nil, err
	}
	req.SetIndex(v.Index())
	return &issuedToken{account: owner, token: token, expires: expires.UnixMicro()}, nil
}
