package service

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// Caller holds the login flags (cli.Caller) of long-running commands. It also accepts --target, and a login by
// user name defaults to the account root. An API key has its own account.
type Caller struct {
	cli.Caller `embed:""`
	Target     []string `help:"Same as --url." placeholder:"URL" rare:""`
}

// BuildConfig returns the client configuration for the caller.
func (w *Caller) BuildConfig(s *cli.Streams) (client.Config, error) {
	w.applyDefaults(s)
	return w.ClientConfig(s, w.Account)
}

// WithClient calls work with a client for the caller's account. It adds an exit code and a readable message to
// the error that work returns. It leaves the check of the feature level to work.
func (w *Caller) WithClient(s *cli.Streams, work func(*client.Client) error) error {
	w.applyDefaults(s)
	return w.DoAtAnyLevel(s, work)
}

func (w *Caller) applyDefaults(s *cli.Streams) {
	if len(w.Target) > 0 {
		w.URL = w.Target
	}
	if w.User == "" {
		return
	}
	secret, _ := w.ReadPassword(s, w.User) // ClientConfig gets the same error, and reports it
	if apikey.Account(secret) != w.User {
		w.Account = cmp.Or(w.Account, "root")
	}
}
