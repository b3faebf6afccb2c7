package node

import (
	"net/url"
	"slices"
	"strings"
)

const issuersFlag, endpointFlag, backupFlag = "--oidc-issuer=", "--s3-endpoint=", "--backup-to="

// JoinFlags returns the flags that a new node needs, and those with which it behaves like this node. They contain no
// secret.
func (c operatedCluster) JoinFlags() []string {
	return slices.Concat(withoutSecrets(c.Member.JoinFlags()), c.moreFlags)
}

// withoutSecrets removes the secrets from the flags that members compare. Only the URLs of issuers, of the object
// store and of the backups can hold one.
func withoutSecrets(flags []string) (public []string) {
	for _, flag := range flags {
		if endpoint, found := strings.CutPrefix(flag, endpointFlag); found {
			flag = endpointFlag + withoutUser(endpoint)
		}
		if location, found := strings.CutPrefix(flag, backupFlag); found {
			flag = backupFlag + publicLocation(location)
		}

		issuers, hasIssuers := strings.CutPrefix(flag, issuersFlag)
		if !hasIssuers {
			public = append(public, flag)
		} else if rest := publicIssuers(issuers); rest != "" {
			public = append(public, issuersFlag+rest)
		}
	}
	return public
}

// withoutUser removes the user and password from an endpoint. It cuts at the last @, because a password may contain
// characters that make the URL malformed.
func withoutUser(endpoint string) string {
	at := strings.LastIndexByte(endpoint, '@')
	if at < 0 {
		return endpoint
	}

	for _, scheme := range []string{"http://", "https://"} {
		if strings.HasPrefix(strings.ToLower(endpoint), scheme) {
			return scheme + endpoint[at+1:]
		}
	}
	return endpoint[at+1:]
}

// publicLocation removes the user and password from a backup location. A folder or a prefix may contain @, but the name
// of a bucket has no @, and no colon.
func publicLocation(location string) string {
	scheme, rest, _ := strings.Cut(location, "://")
	bucket, _, _ := strings.Cut(rest, "/")
	if !strings.ContainsAny(bucket, "@:") {
		return location
	}
	return scheme + "://" + rest[strings.LastIndexByte(rest, '@')+1:]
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
