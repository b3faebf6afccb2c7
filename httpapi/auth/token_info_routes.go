package auth

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// validateToken responds with the account, identity and expiry time of the request's token, and with its API key.
func (s *Service) validateToken(req *edge.Request) {
	who := req.Principal
	body := append([]byte(`{"account": `), rucio.AppendJSONString(nil, who.Account)...)
	body = rucio.AppendJSONString(append(body, `, "identity": `...), who.Identity)
	body = rucio.AppendJSONTime(append(body, `, "lifetime": `...), req.Principal.Expires.UnixMicro())
	body = append(body, `, "audience": null, "authz_scope": null, "vo": "def"`...)
	if who.APIKey != "" {
		key, err := describeAPIKey(who)
		if err != nil {
			req.Fail(err)
			return
		}
		body = append(append(body, `, "api_key": `...), key...)
	}
	body = append(body, '}')
	req.Header("Cache-Control", "no-store")
	req.Write(http.StatusOK, edge.TypeBytes, body)
}

// describeAPIKey returns the key behind a request as JSON, in the form of the list of keys.
func describeAPIKey(who *edge.Principal) ([]byte, error) {
	var login loginClaims
	if err := json.Unmarshal([]byte(who.Login), &login); err != nil {
		return nil, fmt.Errorf("read the claims of a login: %w", err)
	}
	k := login.APIKey
	return json.Marshal(apiKeyResponse{k.Name, login.Identity, k.ReadOnly, rucio.FormatTime(k.Created), rucio.FormatTime(k.Expires)})
}

// refreshToken responds to Rucio's refresh request with the same token and its expiry time. It never
// issues a new token: an OIDC login lasts as long as its token.
func (s *Service) refreshToken(req *edge.Request) {
	req.Header("Cache-Control", "no-store")
	req.Header(rucio.HeaderToken, bearerToken(req))
	// Rucio sends the expiry of a refresh as Unix seconds, not as a date.
	req.Header(rucio.HeaderExpires, strconv.FormatInt(req.Principal.Expires.Unix(), 10))
	req.Write(http.StatusOK, edge.TypeBytes, nil)
}
