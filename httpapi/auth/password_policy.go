package auth

import (
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/password"
)

// checkNewPassword refuses a password that is too short, equals the user name, or cannot be sent in an HTTP header.
func (s *Service) checkNewPassword(identity, secret string) error {
	if err := password.CheckNew(secret); err != nil {
		return command.Errorf(command.CodeInvalidValue, "%v", err)
	}
	switch length := utf8.RuneCountInString(secret); {
	case length < s.passwordLength:
		return command.Errorf(command.CodeInvalidValue,
			"the password has %d characters; at least %d are needed", length, s.passwordLength)
	case s.passwordLength > 0 && secret == identity:
		return command.Errorf(command.CodeInvalidValue, "the password must not be the user name")
	}
	return nil
}
