package rse

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// HasApplication reports whether the RSE lists an account as an application. It is false below feature level 12.
func (r *RSE) HasApplication(v kv.View, name string) (bool, error) {
	at := account.Place{Attributes: r}
	if name == "" || !at.Lists(account.AttributeApplicationAccounts, name) {
		return false, nil
	}
	return kv.Reached(v, kv.Level12)
}

// ComputesScopedPaths reports whether the paths that Path computes determine the scope. Unlike TellsScope, it can be
// true at a non-deterministic RSE, where the copies of rules get such paths.
func (r *RSE) ComputesScopedPaths() bool {
	return r.template == nil || r.template.determinesScope()
}
