package locations

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// EnsureDataset creates a dataset and its scope if they are missing, and calls say with a message for each. A new
// scope accepts any path as a file name.
func EnsureDataset(ctx context.Context, api *client.Client, dataset client.DIDName, say func(string)) error {
	name := dataset.Scope + ":" + dataset.Name
	found, err := api.GetDID(ctx, dataset)
	switch {
	case err == nil && found.Type != "DATASET":
		return fmt.Errorf("%s is a %s, not a dataset: choose another name", name, strings.ToLower(found.Type))
	case !errors.Is(err, client.ErrNotFound) && !errors.Is(err, client.ErrInvalid):
		// Return if the dataset exists or the lookup failed. An invalid name (ErrInvalid) is treated as a missing
		// dataset: the scope may not exist yet, and a scope that is created below accepts more names than the
		// default.
		return err
	}
	if err := ensureScope(ctx, api, dataset.Scope, say); err != nil {
		return err
	}
	err = api.AddDID(ctx, dataset, "DATASET")
	if err == nil {
		say("created the dataset " + name)
	}
	return ignoreConflict(err)
}

func ensureScope(ctx context.Context, api *client.Client, scope string, say func(string)) error {
	scopes, err := api.Scopes(ctx)
	if err != nil && !errors.Is(err, client.ErrNotFound) || slices.Contains(scopes, scope) {
		return err
	}
	me, err := api.Whoami(ctx)
	if err != nil {
		return err
	}
	switch err = api.AddPathScope(ctx, me.Account, scope); {
	case err == nil:
		say("created the scope " + scope)
	case errors.Is(err, client.ErrDenied):
		return newRefusal(err, "there is no scope %s, and %s may not create one; an administrator can run: %s",
			scope, me.Account, shell.Command("dapple scope add %s --path-names --owner %s", scope, me.Account))
	}
	return ignoreConflict(err)
}

// ignoreConflict returns nil if err says that the item exists, because another command may have
// just created it.
func ignoreConflict(err error) error {
	if errors.Is(err, client.ErrConflict) {
		return nil
	}
	return err
}

// refusal is an error that replaces the text of its cause with a message for the user.
type refusal struct {
	message string
	cause   error
}

// newRefusal returns an error with a formatted message for the user, which wraps cause. It adds a second layer of
// wrapping: if an error directly wraps an API error, package cli prints the server's text instead of the message.
func newRefusal(cause error, format string, args ...any) error {
	return &refusal{fmt.Sprintf(format, args...), fmt.Errorf("%w", cause)}
}

func (r *refusal) Error() string { return r.message }
func (r *refusal) Unwrap() error { return r.cause }
