package auth

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// setPassword changes a password: that of the token's own user name, {"current": ..., "password":
// ...}, or as an admin that of another, {"identity": ..., "password": ...}.
func (s *Service) setPassword(req *edge.Request) {
	body := req.BodyFields()
	secret := body.RequiredString("password")
	if body.Has("identity") == body.Has("current") {
		body.Check(command.Errorf(command.CodeInvalidValue,
			"give 'current' to change your own password, or 'identity' to reset another's"))
	}
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}
	set, err := s.newPassword(req, body, secret)
	if err != nil {
		req.Fail(err)
		return
	}
	req.ProposeEmpty(command.TypeSetPassword, set)
}

// maxRepeatedIdentity bounds the bytes of a user name that a refusal repeats. No command accepts a longer name.
const maxRepeatedIdentity = 16 << 10

// newPassword checks that the caller may change the password, and returns the command that stores the new password's hash.
func (s *Service) newPassword(req *edge.Request, body *rucio.Fields, secret string) (set *command.SetPassword, err error) {
	set = &command.SetPassword{Identity: req.Principal.Identity}
	if body.Has("current") {
		err = s.proveOwner(req, body, set)
	} else if set.Identity, err = body.Use("identity").RequiredString("identity"); err == nil {
		err = req.Permitted(account.ActionResetPassword, set.Identity[:min(len(set.Identity), maxRepeatedIdentity)])
	}
	if err != nil {
		return nil, err
	}
	if err := s.checkNewPassword(set.Identity, secret); err != nil {
		return nil, err
	}
	set.PasswordHash, err = s.hashPassword(req.Context(), req.Issuer(), secret)
	return set, err
}

// proveOwner verifies the current password for a password change. A wrong one counts as a failed login.
func (s *Service) proveOwner(req *edge.Request, body *rucio.Fields, set *command.SetPassword) (err error) {
	current := body.RequiredString("current")
	if body.Err != nil {
		return body.Err
	}
	if err := req.Permitted(account.ActionChangePassword, set.Identity); err != nil {
		return err
	}
	if set.PreviousHash, err = s.passwordHash(set.Identity); err != nil {
		return err
	}
	good, err := s.provePassword(req, set.Identity, current, set.PreviousHash)
	if err == nil && !good {
		return errNotGranted("")
	}
	return err
}
