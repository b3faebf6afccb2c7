package auth

import (
	"encoding/hex"
	"errors"
	"time"
	"uuid"

	"github.com/golang-jwt/jwt/v5"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// rootTokenLifetime is long enough to start the stopped node again, and to set a password.
const rootTokenLifetime = 10 * time.Minute

// RootToken is a token for root that was signed without a login.
type RootToken struct {
	Text    string
	Expires time.Time
	// Users lists the user names with which root logs in by password.
	Users []string
}

// SignRootToken signs a token for root with the newest key in a member's catalogue. No node renews the token.
// committed is a log index that is known to be committed: nodes apply it before they check the token.
func SignRootToken(v kv.View, committed uint64, now time.Time) (RootToken, error) {
	keys, err := account.SigningKeys(v)
	if err != nil {
		return RootToken{}, err
	}
	if len(keys) == 0 {
		return RootToken{}, errors.New("the node has not received a cluster's catalogue yet: use the folder of another member")
	}
	cluster, _, err := kv.ClusterID(v)
	if err != nil {
		return RootToken{}, err
	}
	identity, users, err := rootIdentity(v)
	if err != nil {
		return RootToken{}, err
	}

	// The token has no issue time, which keeps the nodes of every release from renewing it. Its log time is the
	// present, so that it also works if root's tokens were revoked after this member had stopped.
	token := RootToken{Expires: now.Add(rootTokenLifetime).Truncate(time.Second), Users: users}
	token.Text, err = signClaims(&claims{
		Issuer: tokenIssuer, Subject: account.Root, Audience: jwt.ClaimStrings{hex.EncodeToString(cluster[:])},
		ID: uuid.NewV4().String(), ExpiresAt: jwt.NewNumericDate(token.Expires),
		Identity: identity.Name, IdentityType: identity.Type.String(),
		Index: committed, LogTime: max(logTime(v).UnixMicro(), now.UnixMicro()),
	}, &keys[len(keys)-1])
	return token, err
}

// rootIdentity returns the identity for root's token, and all of root's user names. It prefers a user name, because
// a new password then ends the token.
func rootIdentity(v kv.View) (chosen *account.Identity, users []string, err error) {
	identities, err := account.Identities(v, account.Root)
	if err != nil {
		return nil, nil, err
	}
	if len(identities) == 0 {
		return nil, nil, errors.New("root has no identity, and nodes accept no token without one: " +
			"let an admin add one with dapple account identity root USER, or restore a backup")
	}

	chosen, users = identities[0], []string{}
	for _, identity := range identities {
		if identity.Type != account.IdentityUserpass {
			continue
		}
		if len(users) == 0 {
			chosen = identity
		}
		users = append(users, identity.Name)
	}
	return chosen, users, nil
}
