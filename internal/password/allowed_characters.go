package password

import (
	"errors"
	"strings"
)

// CheckNew returns an error for a password with which no login is possible. Clients send a password in
// an HTTP header, which loses white space at its ends and cannot hold control characters.
func CheckNew(password string) error {
	if err := CheckSendable(password); err != nil {
		return err
	}
	if strings.Trim(password, " \t") != password {
		return errors.New("the password begins or ends with a space or a tab, which a login cannot send: remove it")
	}
	return nil
}

// CheckSendable returns an error for a password that HTTP clients refuse to send.
func CheckSendable(password string) error {
	switch {
	case strings.ContainsAny(password, "\r\n"):
		return errors.New("the password has more than one line, which a login cannot send: keep only the line with the password")
	case strings.ContainsFunc(password, func(r rune) bool { return r < ' ' && r != '\t' || r == 0x7f }):
		return errors.New("the password has a control character, which a login cannot send: remove it")
	}
	return nil
}
