package locations

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

// inPlaceFor is the attribute with the scopes for which a folder was catalogued, such as lab:*,photos:*. Rules choose
// the folder for other scopes only if they name it.
const inPlaceFor = "in_place_for"

// IsForOthers reports whether the attributes are those of a folder that was catalogued only for other scopes.
func IsForOthers(attributes map[string]any, scope string) bool {
	scopes, found := attributes[inPlaceFor].(string)
	return found && attributes[InPlace] == true && !slices.Contains(strings.Split(scopes, ","), scope+":*")
}

// Reserve adds a scope to the attribute in_place_for of an RSE that was catalogued in place. It
// does nothing if the account may not change the RSE.
func Reserve(ctx context.Context, api *client.Client, rse, scope string) error {
	attributes, err := api.Reading(client.Reads{Level: client.Linearizable}).RSEAttributes(ctx, rse)
	if err != nil || attributes[InPlace] != true {
		return err
	}
	scopes, found := attributes[inPlaceFor].(string)
	if found && !IsForOthers(attributes, scope) {
		return nil
	}
	err = api.SetRSEAttribute(ctx, rse, inPlaceFor, strings.TrimPrefix(scopes+","+scope+":*", ","))
	if errors.Is(err, client.ErrDenied) { // such an account may still attach the known files to its dataset
		return nil
	}
	return err
}
