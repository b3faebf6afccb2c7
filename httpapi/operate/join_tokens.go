package operate

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

func (o *Operator) joinTokenRoutes() []edge.Route {
	return []edge.Route{edge.Post("/cluster/join-tokens", o.addJoinToken)}
}

// joinTokenLifetime is the lifetime of a join token in seconds if the request gives none.
const joinTokenLifetime = 3600

// addJoinToken registers a token that lets one new member join. If the client sends the digest of a token that it
// generated, the request is safe to repeat. Otherwise the node generates the token and returns it.
func (o *Operator) addJoinToken(req *edge.Request) {
	body := req.BodyFields()
	lifetime := body.OptionalUint("lifetime", uint64(account.MaxJoinTokenLifetime.Seconds()), joinTokenLifetime)
	digest, err := givenDigest(req, body.OptionalString("digest"))
	body.Check(err)
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}
	answer := map[string]any{"lifetime": lifetime, "flags": o.Cluster.JoinFlags()}
	if digest == nil {
		token := make([]byte, 32)
		_, _ = rand.Read(token) // never fails
		text := base64.RawURLEncoding.EncodeToString(token)
		sum := sha256.Sum256([]byte(text))
		digest, answer["token"] = sum[:], text
	}
	if _, ok := req.Propose(command.TypeAddJoinToken, &command.AddJoinToken{Digest: digest, Lifetime: uint32(lifetime)}); ok {
		req.WriteJSON(201, answer)
	}
}

// givenDigest decodes the digest of a join token that the client generated. It returns nil if text is empty.
func givenDigest(req *edge.Request, text string) ([]byte, error) {
	if text == "" {
		if key, err := req.IdempotencyKey(); err != nil || key != "" {
			return nil, command.Errorf(command.CodeInvalidValue,
				"a request with an Idempotency-Key needs the 'digest' of a token: a repeat would make another token")
		}
		return nil, nil
	}
	digest, err := hex.DecodeString(text)
	if err != nil || len(digest) != sha256.Size {
		return nil, command.Errorf(command.CodeInvalidValue, "'digest' is not a SHA-256 in hexadecimal")
	}
	return digest, nil
}
