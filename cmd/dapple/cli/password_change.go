package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/password"
)

// NewPassword holds the flag that supplies a new password.
type NewPassword struct {
	NewPasswordFile string `help:"File with the new password; by default the command asks on the terminal." placeholder:"FILE"`
}

type setPasswordCmd struct {
	Caller      `embed:""`
	Identity    string `help:"User name whose password to reset; by default you change your own." placeholder:"USER"`
	NewPassword `embed:""`
}

// Run changes or resets a password.
func (p *setPasswordCmd) Run(ctx context.Context, s *Streams) error {
	return p.Do(ctx, s, func(api *client.Client) error {
		current := ""
		if p.Identity == "" {
			me, err := api.LogIn(ctx)
			if err != nil {
				return err
			}
			if current, err = p.ReadPassword(s, me.Identity); err != nil {
				return WithCode(ExitUsage, err)
			}
		}
		fresh, err := p.readNew(s)
		if err != nil {
			return WithCode(ExitUsage, err)
		}
		if p.Identity != "" {
			return api.ResetPassword(ctx, p.Identity, fresh)
		}
		if err := api.SetPassword(ctx, current, fresh); err != nil {
			return err
		}
		if p.User == "" {
			fmt.Fprintln(s.Err, "The password is changed, which ends your logins. Log in again with: dapple login")
		}
		return nil
	})
}

// readNew reads the new password from the file, or asks for it twice.
func (p *NewPassword) readNew(s *Streams) (string, error) {
	if p.NewPasswordFile != "" {
		return readNewPassword(p.NewPasswordFile)
	}
	once, err := promptPassword(s.Err, "the new login")
	if err != nil {
		return "", errors.New("no new password: give --new-password-file, or start the command on a terminal")
	}
	again, err := promptPassword(s.Err, "the new login, again")
	if err == nil && once != again {
		err = errors.New("the two passwords differ")
	}
	return once, cmp.Or(err, password.CheckNew(once))
}
