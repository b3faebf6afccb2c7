package auth

import (
	"context"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/internal/password"
)

// passwordHash returns the stored password hash of a user name, or "" if the user name does not exist.
func (s *Service) passwordHash(username string) (string, error) {
	v, err := s.shared.Reader().View()
	if err != nil {
		return "", err
	}
	defer v.Close()
	identity, err := account.GetIdentity(v, account.IdentityUserpass, username)
	if edge.CodeOf(err) == command.CodeIdentityNotFound {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	return identity.PasswordHash, nil
}

// hashPassword hashes a new password on behalf of an account, whose permission the caller has checked. New passwords
// have their own queue, because a hash costs as much as a login and must not delay logins.
func (s *Service) hashPassword(ctx context.Context, account, secret string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, s.shared.Limits().Wait)
	defer cancel()
	leave, err := s.hashQueue.acquireSlot(ctx, account)
	if err != nil {
		return "", err
	}
	defer leave()
	return password.Hash(secret)
}

// HashGranted returns the password hash to store when the user name identity is given access to the account
// granted. A new user name gets a new hash of secret. For an existing one, secret must match its password, or the
// error is CodeIdentityExists. The caller's permission is checked first, since hashing is expensive.
func (s *Service) HashGranted(req *edge.Request, granted, identity, secret string) (string, error) {
	if err := req.Permitted(account.ActionAddIdentity, granted); err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(req.Context(), s.shared.Limits().Wait)
	defer cancel()
	// Catch up with the leader, so that an identity that was just added through another node is found.
	if err := s.shared.CatchUp(ctx); err != nil {
		return "", err
	}
	stored, err := s.passwordHash(identity)
	if err != nil {
		return "", err
	}
	if stored == "" {
		if err := s.checkNewPassword(identity, secret); err != nil {
			return "", err
		}
		return s.hashPassword(ctx, req.Issuer(), secret)
	}
	switch same, err := s.provePassword(req, identity, secret, stored); {
	case err != nil:
		return "", err
	case !same:
		return "", account.ErrOtherPassword(identity)
	}
	return stored, nil
}
