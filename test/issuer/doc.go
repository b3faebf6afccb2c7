// Package issuer logs in to a real node at an OpenID Connect provider that shares no code with Dapple or its
// mock: the example server of github.com/zitadel/oidc.
package issuer
