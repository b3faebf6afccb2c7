package rses

import (
	"strings"

	"github.com/dapple-catalogue/dapple/command"
)

// refusePassword returns an error for a host name such as USER:PASSWORD@HOST.
func refusePassword(hostname string) error {
	if _, rest, whole := strings.Cut(hostname, "://"); whole {
		hostname = rest
	}
	if login, _, found := strings.Cut(hostname, "@"); found && strings.Contains(login, ":") {
		return command.Errorf(command.CodeInvalidObject,
			"hostname cannot have a password, because every account can read it: give it to the mover with --storage-password-folder")
	}
	return nil
}
