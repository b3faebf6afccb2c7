package auth

import (
	"context"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/internal/password"
)

// passwordAttempt is one password check that the limit on failed logins has admitted. Passwords can be compared only
// through it, so no route lets a client guess without a limit.
type passwordAttempt struct {
	service *Service
	req     *edge.Request
	// finish records the outcome of the attempt. It must be called exactly once.
	finish func(failed bool)
}

// beginAttempt returns an limits.Error if too many attempts for the user name have failed.
func (s *Service) beginAttempt(req *edge.Request, username string) (passwordAttempt, error) {
	ctx, cancel := context.WithTimeout(req.Context(), s.shared.Limits().Wait)
	defer cancel()
	settle, err := s.loginLimit.reserveAttempt(ctx, req.ClientNetwork(), username)
	return passwordAttempt{s, req, settle}, err
}

// matchesHash reports whether a password matches a hash. If hash is empty, it returns false after the same amount of
// work, so that timing does not reveal whether the user exists.
func (a passwordAttempt) matchesHash(secret, hash string) (bool, error) {
	s, source := a.service, a.req.ClientNetwork()
	ctx, cancel := context.WithTimeout(a.req.Context(), s.shared.Limits().Wait)
	defer cancel()
	leave, err := s.loginQueue.acquireSlot(ctx, source)
	if err != nil {
		return false, err
	}
	defer leave()
	if hash == "" {
		password.Waste(secret)
		return false, nil
	}
	return password.Verify(secret, hash)
}

// provePassword checks a password under the limit on failed logins. A wrong password counts as a failed
// login.
func (s *Service) provePassword(req *edge.Request, username, secret, hash string) (good bool, err error) {
	attempt, err := s.beginAttempt(req, username)
	if err != nil {
		return false, err
	}
	defer func() { attempt.finish(err == nil && !good) }()
	return attempt.matchesHash(secret, hash)
}
