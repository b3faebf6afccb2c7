package node

import (
	"net/url"
	"slices"
	"strings"
)

const issuersFlag = "--oidc-issuer="

// JoinFlags returns the flags that a new node needs, and those with which it behaves like this node. They contain no
// secret.
func (c operatedCluster) JoinFlags() []string {
	return slices.Concat(withoutSecrets(c.Node.JoinFlags()), c.moreFlags)
}

// withoutSecrets removes the secrets from the flags that members compare. Only the issuers' URLs can hold one.
func withoutSecrets(flags []string) (public []string) {
	for _, flag := range flags {
		issuers, hasIssuers := strings.CutPrefix(flag, issuersFlag)
		if !hasIssuers {
			public = append(public, flag)
		} else if rest := publicIssuers(issuers); rest != "" {
			public = append(public, issuersFlag+rest)
		}
	}
	return public
}

// publicIssuers returns a list of URL=AUDIENCE;URL=AUDIENCE without user names and passwords. It omits an issuer
// whose URL is malformed or has a query: if a secret contains =, its rest is in the audience.
func publicIssuers(list string) string {
	var public []string
	for issuer := range strings.SplitSeq(list, ";") {
		address, audiences, _ := strings.Cut(issuer, "=")
		u, err := url.Parse(address)
		if err != nil {
			continue
		}
		if u.Host == "" || audiences == "" || strings.ContainsAny(address, "?#") {
			continue
		}

		if u.User != nil {
			u.User = nil
			address = u.String()
		}
		public = append(public, address+"="+audiences)
	}
	return strings.Join(public, ";")
}
