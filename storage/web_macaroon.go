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

// credential returns what another storage needs to read or write this file: a macaroon, which is good for nothing
// else, or the token if the server makes none. It is "" if there is none, or if it would travel where others can
// read it.
func (r *webReplica) credential(ctx context.Context, activities string) string {
	address := webAddress(r.url)
	if r.withheld(address, address) != "" {
		return ""
	}
	if macaroon := r.macaroon(ctx, activities); macaroon != "" {
		return macaroon
	}
	if login, withheld := r.password(address); login != "" || withheld != "" { // the other storage must not see it
		return ""
	}
	token, _ := r.token(address, address)
	return token
}

// maxMacaroon bounds an answer in bytes. Servers that know no macaroons may answer with the file itself.
const maxMacaroon = 1 << 20

// macaroon asks the server for a macaroon for this file. It returns "" if it gets none.
func (r *webReplica) macaroon(ctx context.Context, activities string) string {
	body, err := json.Marshal(map[string]any{"caveats": []string{"activity:" + activities}, "validity": "PT180M"})
	if err != nil {
		return ""
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, webAddress(r.url).String(), strings.NewReader(string(body)))
	if err != nil {
		return ""
	}
	request.Header.Set("Content-Type", "application/macaroon-request")
	response, err := r.do(request)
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
