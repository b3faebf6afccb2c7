package locations

import (
	"context"
	"net/http"

	"github.com/dapple-catalogue/dapple/client"
)

// RefuseReadOnlyKey returns client.ErrDenied if the client uses a read-only API key. A command that writes or deletes at an
// RSE calls it first: the storage knows nothing of the key, and the catalogue's refusal could come after the change.
func RefuseReadOnlyKey(ctx context.Context, api *client.Client) error {
	login, err := api.LogIn(ctx)
	if err != nil {
		return err
	}
	if login.APIKey != nil && login.APIKey.ReadOnly {
		return refuseKey("the API key " + login.APIKey.Name + " is read-only")
	}
	return nil
}

// refuseAnyKey is RefuseReadOnlyKey for a command that also changes the settings of an RSE, which no key may do.
func refuseAnyKey(ctx context.Context, api *client.Client) error {
	login, err := api.LogIn(ctx)
	switch {
	case err != nil:
		return err
	case login.APIKey == nil:
		return nil
	case login.APIKey.ReadOnly:
		return refuseKey("the API key " + login.APIKey.Name + " is read-only")
	}
	return refuseKey("an API key cannot change an RSE")
}

func refuseKey(cause string) error {
	denied := &client.Error{Status: http.StatusUnauthorized, Class: "AccessDenied"}
	return newRefusal(denied, "nothing was changed, because %s: use another login", cause)
}
