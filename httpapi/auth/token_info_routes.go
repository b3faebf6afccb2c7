package auth

import (
	"net/http"
	"strconv"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// validateToken responds with the account, identity and expiry time of the request's token.
func (s *Service) validateToken(req *edge.Request) {
	who := req.Principal
	body := append([]byte(`{"account": `), rucio.AppendJSONString(nil, who.Account)...)
	body = rucio.AppendJSONString(append(body, `, "identity": `...), who.Identity)
	body = rucio.AppendJSONTime(append(body, `, "lifetime": `...), req.Principal.Expires.UnixMicro())
	body = append(body, `, "audience": null, "authz_scope": null, "vo": "def"}`...)
	req.Header("Cache-Control", "no-store")
	req.Write(http.StatusOK, edge.TypeBytes, body)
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
