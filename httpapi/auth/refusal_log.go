package auth

import (
	"errors"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// expiredError marks the refusal of a token that has only expired, which is too common to log.
type expiredError struct{ error }

func (e expiredError) Unwrap() error { return e.error }

// logRefusedToken logs a revoked or forged token or API key, and an expired key. It omits the error, whose text may quote the token.
func (s *Service) logRefusedToken(req *edge.Request, err error) {
	isMissingOrExpired := bearerToken(req) == "" || errors.As(err, new(expiredError))
	if !isWrongPassword(err) || isMissingOrExpired {
		return
	}
	if s.noteRefusedKey(req, bearerToken(req)) {
		return
	}

	s.refusedTokens.Add(func() []any {
		fields := []any{"address", req.ClientAddress().String(), "route", req.RoutePath()}
		if held, err := s.tokens.knownClaims(bearerToken(req)); err == nil { // this cluster has issued it
			fields = append(fields, "account", held.Subject)
		}
		return fields
	})
}

// logFailedLogin logs a refused login. It names the user only if that identity exists, because people type passwords
// in place of their names.
func (s *Service) logFailedLogin(req *edge.Request, method string) {
	s.failedLogins.Add(func() []any {
		fields := []any{"address", req.ClientAddress().String(), "method", method}
		if method != methodUserpass {
			return fields
		}

		username := req.GetHeader("X-Rucio-Username")
		if hash, _ := s.passwordHash(username); hash != "" {
			fields = append(fields, "user", username)
		}
		return fields
	})
}
