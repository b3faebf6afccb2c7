package write

import (
	"context"
	"errors"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
)

// A node accepts a token by its own state, which may lag. So a client's command carries the claims of its token, and
// the leader checks them again just before it appends the command. The claims do not enter the log.

// loginVerdicts holds the refusal of each login in one group of commands, or nil for a valid login.
type loginVerdicts map[string]*command.Result

// checkLogin returns the refusal of a command whose login is no longer valid, or nil. It checks each login only once
// per group.
func (w *Writer) checkLogin(claims string, verdicts loginVerdicts) *command.Result {
	if claims == "" || w.Config.CheckLogin == nil {
		return nil
	}
	refusal, known := verdicts[claims]
	if known {
		return refusal
	}
	if err := w.Config.CheckLogin(claims); err != nil {
		refusal = newRefusal(command.CodeNotReady, "the leader could not check the login: %v", err)
		if coded, ok := errors.AsType[*command.Error](err); ok {
			refusal = &command.Result{Code: coded.Code, Message: coded.Message}
		}
	}
	verdicts[claims] = refusal
	return refusal
}

// loginsOf returns the claims of each proposal's login, or nil if no proposal has any.
func loginsOf(ps []*Proposal) (logins []string) {
	for i, p := range ps {
		if p.login == "" {
			continue
		}
		if logins == nil {
			logins = make([]string, len(ps))
		}
		logins[i] = p.login
	}
	return logins
}

// HandleWithLogins queues the commands that another node has forwarded to this leader, and responds when all have an
// outcome. The request also carries the commands' logins, and perhaps their trace contexts.
func (w *Writer) HandleWithLogins(ctx context.Context, body []byte) (command.Code, []byte) {
	group, err := decodeWithLogins(body)
	if err != nil {
		return command.CodeInvalidValue, []byte(err.Error())
	}
	return w.serveForwarded(ctx, group)
}

// encodeWithLogins returns the body of core.MethodWithLogins: the logins, the trace contexts and the commands.
func encodeWithLogins(group forwardedGroup) []byte {
	return appendCommands(appendTexts(appendTexts(nil, group.logins), group.parents), group.commands)
}

// decodeWithLogins decodes the result of encodeWithLogins, or returns an error if it is malformed.
func decodeWithLogins(b []byte) (group forwardedGroup, err error) {
	if group.logins, b, err = parseTexts(b); err != nil {
		return group, err
	}
	if group.parents, b, err = parseTexts(b); err != nil {
		return group, err
	}
	if group.commands, err = DecodeCommands(b); err != nil {
		return group, err
	}
	if n := len(group.commands); len(group.logins) != n || group.parents != nil && len(group.parents) != n {
		return group, core.ErrWire
	}
	return group, nil
}
