package command

import "context"

// This file passes the claims of a write's token from the API to the cluster, whose leader checks them again.
// Package httpapi/auth encodes and checks the claims. All other code treats them as opaque text.

type claimsKey struct{}

// WithLogin returns a context that carries the claims of a token.
func WithLogin(ctx context.Context, claims string) context.Context {
	return context.WithValue(ctx, claimsKey{}, claims)
}

// LoginFrom returns the claims that ctx carries, or "" if there are none.
func LoginFrom(ctx context.Context) string {
	claims, _ := ctx.Value(claimsKey{}).(string)
	return claims
}
