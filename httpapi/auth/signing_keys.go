package auth

import (
	"crypto/rand"
	"uuid"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// SigningKeyRoutes returns the routes that manage the keys that sign tokens.
func SigningKeyRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/cluster/signing-keys", listSigningKeys),
		edge.Post("/cluster/signing-keys", addSigningKey),
		edge.Delete("/cluster/signing-keys/:key", deleteSigningKey),
	}
}

type signingKeyResponse struct {
	ID      string `json:"id"`
	Created string `json:"created_at"`
	// Signs marks the key that signs new tokens.
	Signs bool `json:"signs"`
}

// listSigningKeys lists the keys, the newest last, without their secrets.
func listSigningKeys(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		if err := account.Authorize(v, req.Issuer(), account.ActionManageSigningKeys); err != nil {
			return nil, err
		}
		keys, err := account.SigningKeys(v)
		answer := make([]signingKeyResponse, 0, len(keys))
		for i, key := range keys {
			answer = append(answer, signingKeyResponse{key.ID, rucio.FormatTime(key.Created), i == len(keys)-1})
		}
		return answer, err
	})
}

// addSigningKey makes a new key, which signs tokens from now on.
func addSigningKey(req *edge.Request) {
	if err := req.Permitted(account.ActionManageSigningKeys); err != nil {
		req.Fail(err)
		return
	}
	seed := make([]byte, 32)
	if _, err := rand.Read(seed); err != nil {
		req.Fail(err)
		return
	}
	id := uuid.NewV4().String()
	if _, ok := req.Propose(command.TypeRotateSigningKey, &command.RotateSigningKey{Id: id, Seed: seed}); ok {
		req.WriteJSON(201, map[string]string{"id": id})
	}
}

func deleteSigningKey(req *edge.Request) {
	req.ProposeEmpty(command.TypeDeleteSigningKey, &command.DeleteSigningKey{Id: req.Param("key")})
}
