package locations

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/client"
)

// inPlaceFor is an attribute of an RSE that is an existing folder, whose files were registered where they lie. It
// lists the scopes of those files, such as lab:*,photos:*. A rule on data of another scope copies to this RSE only
// if the rule names the RSE explicitly.
const inPlaceFor = rseattr.InPlaceFor

// IsForOthers reports whether an RSE's attributes say that it is an existing folder whose files were registered
// where they lie, and only in scopes other than the given one.
func IsForOthers(attributes map[string]any, scope string) bool {
	scopes, found := attributes[inPlaceFor].(string)
	return found && attributes[InPlace] == true && !slices.Contains(strings.Split(scopes, ","), scope+":*")
}

// Reserve records that an RSE holds files of a scope, by adding the scope to the attribute in_place_for. It does so
// only if the RSE is an existing folder whose files were registered where they lie, and the account may change it.
func Reserve(ctx context.Context, api *client.Client, rse, scope string) error {
	attributes, err := api.RSEAttributes(ctx, rse)
	if err != nil || attributes[InPlace] != true {
		return err
	}
	scopes, found := attributes[inPlaceFor].(string)
	if found && !IsForOthers(attributes, scope) {
		return nil
	}
	err = api.SetRSEAttribute(ctx, rse, inPlaceFor, strings.TrimPrefix(scopes+","+scope+":*", ","))
	// An account that may not change the RSE may still attach the registered files to its dataset, so continue.
	if errors.Is(err, client.ErrDenied) {
		return nil
	}
	return err
}
