package auth

import (
	"crypto/rand"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// maxImportedPasswords bounds the passwords of a document: each costs the node as much as a login.
const maxImportedPasswords = 100

// ImportedLogins tracks the user names and passwords of one import document. A user name may belong to
// several accounts.
type ImportedLogins struct {
	service   *Service
	req       *edge.Request
	byName    map[string]importedLogin
	passwords int
	// lockedHash is the hash of a password that no one knows, "" until it is needed.
	lockedHash string
}

// importedLogin is a user name of the document.
type importedLogin struct {
	// first is the command that sets the password of a new user name. Later ones only grant it more
	// accounts.
	first  *command.AddIdentity
	secret string
}

// ImportedLogins returns an empty ImportedLogins for a request. This node must have caught up before
// SetPassword is called.
func (s *Service) ImportedLogins(req *edge.Request) *ImportedLogins {
	return &ImportedLogins{service: s, req: req, byName: map[string]importedLogin{}}
}

// SetPassword sets the hash that apply needs for a user name. secret is "" if the document has no password there: a user name
// that exists keeps its own, and a new one cannot log in until an admin sets one.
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
