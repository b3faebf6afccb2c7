package auth

import (
	"crypto/rand"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// maxImportedPasswords is the maximum number of passwords in one import document. Hashing each costs as much as a login.
const maxImportedPasswords = 100

// ImportedLogins tracks the user names and passwords of one import document. A user name may belong to
// several accounts.
type ImportedLogins struct {
	service   *Service
	req       *edge.Request
	byName    map[string]importedLogin
	passwords int
	// lockedHash is the hash of an unguessable password, for new user names that are imported without one. It is ""
	// until first use.
	lockedHash string
}

// importedLogin is a user name in an import document, with its password.
type importedLogin struct {
	// first is the command that creates this user name and sets its password. Later commands of the import only let
	// the user name log in to more accounts.
	first  *command.AddIdentity
	secret string
}

// ImportedLogins returns an empty ImportedLogins for an import request. Catch up with the leader before calling
// SetPassword, which looks up existing user names.
func (s *Service) ImportedLogins(req *edge.Request) *ImportedLogins {
	return &ImportedLogins{service: s, req: req, byName: map[string]importedLogin{}}
}

// SetPassword fills in the password hash of an imported user name, in the first command that adds that name. secret
// is the password from the import document, or "" if it has none. Without a password, an existing user name keeps
// its own, and a new one cannot log in until an admin sets one.
func (l *ImportedLogins) SetPassword(add *command.AddIdentity, secret string) (err error) {
	login, named := l.byName[add.Identity]
	switch {
	case !named:
		login.first = add
	case secret == "" || secret == login.secret:
		return nil
	case login.secret != "":
		return command.Errorf(command.CodeInvalidObject, "user name '%s' has two passwords in this document: give it one", add.Identity)
	}
	login.secret = secret
	l.byName[add.Identity] = login
	if secret == "" {
		login.first.PasswordHash, err = l.hashIfNoPassword(add.Identity)
		return err
	}
	if l.passwords++; l.passwords > maxImportedPasswords {
		return command.Errorf(command.CodeTooManyItems, "a document may have %d passwords: send the others in another one", maxImportedPasswords)
	}
	login.first.PasswordHash, err = l.service.HashGranted(l.req, add.Account, add.Identity, secret)
	return err
}

func (l *ImportedLogins) hashIfNoPassword(username string) (string, error) {
	known, err := l.service.passwordHash(username)
	if err != nil || known != "" {
		return "", err
	}
	if l.lockedHash == "" {
		l.lockedHash, err = l.service.hashPassword(l.req.Context(), l.req.Issuer(), rand.Text())
	}
	return l.lockedHash, err
}
