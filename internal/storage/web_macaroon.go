package storage

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
)

// transferAuthorization is the header by which a COPY tells a storage how to log in at the other one.
const transferAuthorization = "TransferHeaderAuthorization"

// delegateAccess returns the credential with which another storage can read or write this file: a macaroon for
// this file only, or the token if the server makes no macaroons. It returns "" if there is none, or if it would
// travel unencrypted.
func (r *webReplica) delegateAccess(ctx context.Context, activities string) string {
	address := webAddress(r.url)
	if r.whyTokenIsWithheld(address, address) != "" {
		return ""
	}
	if macaroon := r.requestMacaroon(ctx, activities); macaroon != "" {
		return macaroon
	}
	if login, withheld := r.findPassword(address); login != "" || withheld != "" { // never pass a password to the other storage
		return ""
	}
	token, _ := r.findToken(address, address)
	return token
}

// maxMacaroon is the maximum size of a response with a macaroon, in bytes. Servers that know no macaroons may send
// the file itself.
const maxMacaroon = 1 << 20

// requestMacaroon asks the server for a macaroon for this file. It returns "" if it gets none.
func (r *webReplica) requestMacaroon(ctx context.Context, activities string) string {
	body, err := json.Marshal(map[string]any{"caveats": []string{"activity:" + activities}, "validity": "PT180M"})
	if err != nil {
		return ""
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, webAddress(r.url).String(), strings.NewReader(string(body)))
	if err != nil {
		return ""
	}
	request.Header.Set("Content-Type", "application/macaroon-request")
	response, err := r.sendRequest(request)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	var answer struct {
		Macaroon string `json:"macaroon"`
	}
	if json.NewDecoder(io.LimitReader(response.Body, maxMacaroon)).Decode(&answer) != nil {
		return ""
	}
	return answer.Macaroon
}
