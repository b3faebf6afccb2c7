package cli

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/filetree"
)

// keyAccount returns the account of the API key that a flag or variable gives as the password, or "" if there is no
// key. It fails if a key is misplaced, because the command would otherwise run without the key's limits. nodes has
// the URLs and the TLS configuration.
func (c *Connection) keyAccount(s *Streams, nodes client.Config, saved *savedLogin) (string, error) {
	if !c.isGiven() {
		return "", nil
	}
	secret, err := c.ReadPassword(s, "")
	if errors.Is(err, errKeyAsFile) {
		return "", WithCode(ExitUsage, err)
	}
	if !keyBeginning.MatchString(strings.Trim(c.known, aroundKey)) && !apikey.IsIn(c.known) {
		return "", nil
	}

	owner := apikey.Account(secret)
	switch isPassword, err := isPasswordOf(saved, nodes, secret); {
	case err != nil:
		return "", ExplainError(err, nodes.URLs...)
	case isPassword:
		return "", nil
	case owner == "":
		return "", UsageError("the password has a part of an API key, or a key and other text, such as quotes or a second line: keep only the complete key")
	}

	c.warnOfOverridingKey(s, saved, owner)
	return owner, nil
}

// warnOfOverridingKey prints one warning if the key of the account owner replaces a login of another account that the
// user has named. The key may come from a variable that the user has forgotten, and may have more rights.
func (c *Connection) warnOfOverridingKey(s *Streams, saved *savedLogin, owner string) {
	namesLogin := c.Context != "" && (saved.Account != "" || saved.Token != "")
	if !namesLogin || saved.Account == owner || !c.isGiven() || c.hasWarnedOfKey {
		return
	}

	c.hasWarnedOfKey = true
	source := "--password or " + passwordVariable
	if c.PasswordFile != "" {
		source = "--password-file or " + passwordVariable + "_FILE"
	}
	s.PrintWarnings([]string{fmt.Sprintf("this command acts as the account %s, because an API key overrides the saved login %s; the key comes from %s",
		owner, c.Context, source)})

	// A long-running command queues its messages, but this one must appear before the first request.
	if queue, ok := filetree.Unescaped(s.Err).(interface{ Flush(time.Duration) error }); ok {
		_ = queue.Flush(warningTimeout) // a stalled reader does not stop the command
	}
}

// warningTimeout is the maximum time that a command waits for the reader of a warning.
const warningTimeout = 2 * time.Second

// keyBeginning matches a text that begins with dapple_ACCOUNT_, as a key does even if its secret is cut.
var keyBeginning = regexp.MustCompile(`^dapple_[\w.-]{1,25}_`)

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
