package edge

import (
	"time"

	"github.com/dapple-catalogue/dapple/command"
)

// Principal identifies the authenticated caller of a request.
type Principal struct {
	// Account is the one that the request acts for.
	Account string
	// Identity proved itself at login.
	Identity string
	// Expires is the expiry time of the token.
	Expires time.Time
}

// Authenticator finds out who makes a request. Its errors are answers: CodeCannotAuthenticate,
// CodeNotReady, or a failure of the store. It is called by many goroutines at once.
type Authenticator interface {
	Authenticate(req *Request) (*Principal, error)
	// Prove checks the token's signature and end on this node's state as it is, and does not wait.
	// It returns whose token it is, or "" if this node may be too far behind to know.
	Prove(req *Request) (client string, err error)
}

// Reauthenticate checks the token of a long request again. It returns CodeCannotAuthenticate if the
// token has become invalid, and nil if that is unknown.
func (req *Request) Reauthenticate() error {
	_, err := req.Node.Authenticator.Authenticate(req)
	if CodeOf(err) != command.CodeCannotAuthenticate {
		return nil
	}
	return err
}
