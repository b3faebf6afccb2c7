package cli

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
)

// Exit codes of the commands that ask a cluster. Scripts depend on them: never reuse one.
// The comments of the codes from 4 on are rows of docs/reference/exit-codes.md: a cause and a remedy.
const (
	ExitFailure = 1 // the command failed
	ExitUsage   = 2 // flags, arguments or the configuration file are wrong
	// ExitUnhealthy means that `dapple health` found a node that is not ready, or `dapple cluster status`,
	// without --json or `-o`, found that the cluster refuses writes. With --check, it found anything that needs attention.
	//
	// Read the reason in the output.
	ExitUnhealthy = 4
	// ExitLogin means that you are not logged in, or the login has expired or was refused.
	//
	// Run `dapple login`.
	ExitLogin = 5
	// ExitDenied means that your account lacks the permission.
	//
	// Use another account.
	ExitDenied = 6
	// ExitNotFound means that something that you named does not exist.
	//
	// Correct the name.
	ExitNotFound = 7
	// ExitConflict means that the item exists already, or the change conflicts with the catalogue.
	//
	// Read the message.
	ExitConflict = 8
	// ExitBusy means that the nodes are unreachable, or cannot serve the request now.
	//
	// Try again later.
	ExitBusy = 9
	// ExitFindings means that stored files are damaged, changed, unreadable, missing or dark. `dapple add`,
	// `dapple verify`, `dapple check` and `dapple mover --once` return 21 if they find such a file. A mover that
	// neither scrubs nor checks does so only if the fault remains. Dark files in a catalogued folder count only with
	// `--fail-on-findings`.
	// For `verify`, a required copy that does not exist yet counts too. `dapple free` returns 21 if it has kept a file.
	//
	// Read the summary, and see docs/use/damaged-files.md.
	ExitFindings = 21
)

// exitError is an error with its exit code.
type exitError struct {
	code int
	err  error
}

func (e *exitError) Error() string { return e.err.Error() }
func (e *exitError) Unwrap() error { return e.err }

// ExitCode implements kong.ExitCoder.
func (e *exitError) ExitCode() int { return e.code }

// WithCode returns an error that ends the program with an exit code.
func WithCode(code int, err error) error { return &exitError{code, err} }

// UsageError returns a formatted error that ends the program with ExitUsage.
func UsageError(format string, args ...any) error {
	return &exitError{ExitUsage, fmt.Errorf(format, args...)}
}

// responseCodes maps a node's error response to an exit code. The first match applies.
var responseCodes = [...]struct {
	cause error
	code  int
}{
	{client.ErrDenied, ExitDenied},
	{client.ErrNotFound, ExitNotFound},
	{client.ErrConflict, ExitConflict},
	{client.ErrBusy, ExitBusy},
}

// ExplainError adds an exit code to a request's error, based on the node's response. If err is a *client.Error with
// no added context, only the node's message is shown, because details of the HTTP request mean nothing to the user.
// nodes are the base URLs, used to name a node that does not respond.
func ExplainError(err error, nodes ...string) error {
	var answered *client.Error
	if _, ok := errors.AsType[*exitError](err); ok {
		return err
	}
	if errors.Is(err, client.ErrUnknownOutcome) { // not ExitBusy, whose advice is to repeat the command
		return &exitError{ExitFailure, err}
	}
	if !errors.As(err, &answered) {
		return explainUnreachable(err, nodes)
	}
	if len(answered.Accounts) > 0 {
		return UsageError("you have several accounts: choose one with --account: %s", strings.Join(answered.Accounts, ", "))
	}
	code := ExitFailure
	for _, row := range responseCodes {
		if errors.Is(answered, row.cause) {
			code = row.code
			break
		}
	}
	message := answered.Message
	if invalid, _ := command.ParseMismatch(message); kindsOfNames[invalid.Kind] != "" {
		message = fmt.Sprintf("no %s can be called %q: %s", kindsOfNames[invalid.Kind], invalid.Value, syntaxOf(invalid.Pattern))
		if invalid.Cause != "" {
			message += "; " + invalid.Cause + ". A scope that is added with --path-names accepts any relative path"
		}
	}
	if errors.Is(answered, client.ErrNoRSE) {
		message = "no RSE matches the expression"
	}
	if any(errors.Unwrap(err)) == any(answered) && message != "" {
		err = &rewordedError{message, err}
	}
	return &exitError{code, err}
}

// explainUnreachable rewrites a connection error to name the unreachable node. It returns other
// errors unchanged, such as those of an unreachable storage.
func explainUnreachable(err error, nodes []string) error {
	request, isRequest := errors.AsType[*url.Error](err)
	if !isRequest || errors.Is(err, context.Canceled) {
		return err
	}
	if !slices.ContainsFunc(nodes, func(node string) bool { return strings.HasPrefix(request.URL, strings.TrimSuffix(node, "/")+"/") }) {
		return err
	}
	node, parseErr := url.Parse(request.URL)
	if parseErr != nil {
		return err
	}
	message := fmt.Sprintf("cannot reach %s://%s: %v", node.Scheme, node.Host, request.Err)
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		message += "; name the CA that has signed it with --ca"
	}
	err = &rewordedError{message, err}
	var network net.Error
	var name *net.DNSError
	noHost := errors.As(request.Err, &name) && name.IsNotFound
	if errors.As(request.Err, &network) && !noHost { // net.Error includes timeouts
		return &exitError{ExitBusy, err}
	}
	return err
}

// Reword replaces the text of a request's error, and adds its exit code.
func Reword(err error, message string) error { return ExplainError(&rewordedError{message, err}) }

// rewordedError wraps a request's error and replaces its text with a message for the user.
type rewordedError struct {
	message string
	err     error
}

func (e *rewordedError) Error() string { return e.message }
func (e *rewordedError) Unwrap() error { return e.err }
