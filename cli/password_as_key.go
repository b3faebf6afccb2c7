package cli

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/catalogue/apikey"
)

// keyAccount returns the account of the API key that a flag or variable gives as the password, or "" if there is no
// key. It fails if a key is misplaced, because the command would otherwise run without the key's limits. nodes has
// the URLs and the TLS configuration.
func (p *Password) keyAccount(s *Streams, nodes client.Config, saved *savedLogin) (string, error) {
	if !p.isGiven() {
		return "", nil
	}
	secret, err := p.ReadPassword(s, "")
	if errors.Is(err, errKeyAsFile) {
		return "", &exitError{ExitUsage, err}
	}
	owner := apikey.Account(secret)
	if !strings.HasPrefix(strings.Trim(p.known, aroundKey), "dapple_") && !apikey.IsIn(p.known) {
		return "", nil
	}
	switch isPassword, err := isPasswordOf(saved, nodes, secret); {
	case err != nil:
		return "", explainError(err, nodes.URLs...)
	case isPassword:
		return "", nil
	case owner == "":
		return "", usageError("the password has a part of an API key, or a key and other text, such as quotes or a second line: keep only the complete key")
	}
	return owner, nil
}

// madeSecret matches the secret of a key that Dapple has made. Such a text is never tried as a password, so that a
// revoked key does not use up the failed logins that a user is allowed.
var madeSecret = regexp.MustCompile(`_[A-Z2-7]{26}\b`)

// isPasswordOf reports whether a text that looks like an API key is the password of a saved login's user instead.
func isPasswordOf(saved *savedLogin, nodes client.Config, text string) (bool, error) {
	if saved.User == "" || text == "" || madeSecret.MatchString(text) {
		return false, nil
	}
	asKey := client.Config{URLs: nodes.URLs, TLS: nodes.TLS, Token: text}
	asPassword := client.Config{URLs: nodes.URLs, TLS: nodes.TLS, Account: saved.Account, User: saved.User, Password: text}
	if tryLogin(asKey) == nil {
		return false, nil
	}
	err := tryLogin(asPassword)
	if errors.Is(err, client.ErrUnauthenticated) {
		return false, nil
	}
	return err == nil, err
}

// tryLogin returns nil if the nodes accept the credentials in cfg.
func tryLogin(cfg client.Config) error {
	api, err := client.New(cfg)
	if err != nil {
		return err
	}
	defer api.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	_, err = api.LogIn(ctx)
	return err
}
