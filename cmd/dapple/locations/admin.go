package locations

import (
	"context"
	"net/http"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// IsAdmin reports whether an account is root or has the attribute admin.
func IsAdmin(ctx context.Context, api *client.Client, account string) (bool, error) {
	if account == "root" {
		return true, nil
	}

	type attribute struct {
		Key   string
		Value any
	}
	var all []attribute
	if err := api.Call(ctx, http.MethodGet, []string{"accounts", account, "attr"}, nil, &all); err != nil {
		return false, err
	}
	return slices.ContainsFunc(all, func(a attribute) bool { return a.Key == "admin" && a.Value != false }), nil
}
