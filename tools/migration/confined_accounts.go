package migration

import (
	"context"
	"errors"
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
)

// checkConfinement refuses a copy after which the logins of a confined account could read the whole target.
func (r *run) checkConfinement(ctx context.Context) error {
	for _, a := range r.owners.details {
		if a.Type != client.AccountConfined || !r.copies {
			continue
		}
		if r.system.rucio {
			return fmt.Errorf("%w: the account %s is confined, and the target would show it every scope: "+
				"migrate to a Dapple, or first give its scopes to another account and delete it", ErrConfig, a.Account)
		}
		switch there, err := r.target.GetAccount(ctx, a.Account); {
		case errors.Is(err, client.ErrNotFound):
		case err != nil:
			return targetError(err)
		case there.Type != client.AccountConfined:
			return fmt.Errorf("%w: the account %s is confined, but the target has an account of that name that reads every scope, "+
				"and only a new account can be confined", ErrConfig, a.Account)
		}
	}
	return nil
}
