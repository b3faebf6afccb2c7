package cli

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"

	"golang.org/x/term"

	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/internal/password"
	"github.com/dapple-catalogue/dapple/internal/textfile"
)

// passwordVariable is the environment variable for --password.
const passwordVariable = "DAPPLE_PASSWORD"

// Password holds the flags that supply the password for a user name.
type Password struct {
	Password     string `help:"Password. Every user of the host can see it in the list of processes: prefer --password-file, the variable, or the prompt." env:"DAPPLE_PASSWORD"`
	PasswordFile string `help:"File with the password, or with an API key." placeholder:"FILE"`

	known   string // the password, once it has been read
	unknown error  // why it could not be read

	hasWarnedOfKey bool // a command may connect several times
}

// isGiven reports whether a flag or variable supplies the password, so that no prompt is needed.
func (p *Password) isGiven() bool { return p.PasswordFile != "" || p.Password != "" }

// ReadPassword returns the password from the file, the variable, the flag or, on a terminal, a prompt. It
// warns about the flag, which other users of the host can see. Only the first call reads, asks or warns.
func (p *Password) ReadPassword(s *Streams, user string) (secret string, err error) {
	if p.known == "" && p.unknown == nil {
		secret, p.unknown = p.findPassword(s, user)
		p.known = trimPassword(secret)
	}
	if p.unknown != nil {
		return "", p.unknown
	}
	if err := password.CheckSendable(p.known); err != nil {
		return "", fmt.Errorf("%s: %w", cmp.Or(p.PasswordFile, "--password or "+passwordVariable), err)
	}
	return p.known, nil
}

var errKeyAsFile = errors.New("--password-file needs the name of a file, and not the API key itself")

func (p *Password) findPassword(s *Streams, user string) (string, error) {
	switch {
	case p.PasswordFile != "":
		secret, err := ReadSecret(p.PasswordFile)
		if err != nil && apikey.IsIn(p.PasswordFile) {
			return "", errKeyAsFile
		}
		if apikey.IsIn(p.Password) && trimPassword(p.Password) != trimPassword(secret) {
			fmt.Fprintf(s.Err, "dapple: warning: the API key in --password or %s is not used, because a password file overrides it\n", passwordVariable)
		}
		return secret, err
	case p.Password != "" && p.Password != os.Getenv(passwordVariable):
		fmt.Fprintf(s.Err, "dapple: warning: every user of this host can see --password in the list of processes; use --password-file or %s\n", passwordVariable)
		return p.Password, nil
	case p.Password != "":
		return p.Password, nil
	}
	return promptPassword(s.Err, user)
}

// aroundKey has the characters that editors and shells put around an API key.
const aroundKey = "\ufeff \t\r\n"

// trimPassword removes final line breaks. From an API key, it also removes a byte order mark and the white space
// around it.
func trimPassword(secret string) string {
	if bare := strings.Trim(secret, aroundKey); apikey.Account(bare) != "" {
		return bare
	}
	return strings.TrimRight(secret, "\r\n")
}

// reloadPassword returns the password that the file has now, or "" if there is none. It reads only a regular file,
// because a pipe would block, or deliver other data.
func (p *Password) reloadPassword() string {
	info, err := os.Stat(p.PasswordFile)
	if err != nil {
		return ""
	}
	if !info.Mode().IsRegular() {
		return ""
	}
	secret, _ := ReadSecret(p.PasswordFile) // the caller reports the failed login
	if secret = trimPassword(secret); password.CheckSendable(secret) != nil {
		return ""
	}
	return secret
}

// ReadNewPassword reads a password from a file, and checks it against the rules for new passwords.
func ReadNewPassword(file string) (string, error) {
	secret, err := ReadSecret(file)
	if err != nil {
		return "", err
	}
	if err := password.CheckNew(secret); err != nil {
		return "", fmt.Errorf("%s: %w", file, err)
	}
	return secret, nil
}

// ErrNoSecret means that the file of a secret is empty.
var ErrNoSecret = errors.New("is empty")

// ReadSecret returns the content of a file without its trailing line breaks. It returns ErrNoSecret
// if nothing is left. A byte order mark, as programs on Windows write it, selects UTF-8 or UTF-16.
func ReadSecret(file string) (string, error) {
	b, err := textfile.Read(file)
	if err != nil {
		return "", err // the error already includes the file's path
	}
	secret := strings.TrimRight(string(b), "\r\n")
	if secret == "" {
		return "", fmt.Errorf("%s %w", file, ErrNoSecret)
	}
	return secret, nil
}

// promptPassword asks for a password, which the terminal does not show.
func promptPassword(w io.Writer, user string) (string, error) {
	tty, err := openTerminal(w)
	if err != nil {
		return "", errors.New("no password: give --password-file or " + passwordVariable + ", or start the command on a terminal")
	}
	defer tty.Close()
	fmt.Fprintf(w, "Password of %s: ", user)
	secret, err := term.ReadPassword(int(tty.Fd()))
	fmt.Fprintln(w)
	if err != nil {
		return "", fmt.Errorf("password: %w", err)
	}
	return string(secret), nil
}

// promptUser asks for a user name.
func promptUser(w io.Writer) (string, error) {
	tty, err := openTerminal(w)
	if err != nil {
		return "", errors.New("no user name: give --user, --cert or --token-file, or start the command on a terminal")
	}
	defer tty.Close()
	fmt.Fprint(w, "User name: ")
	line, err := bufio.NewReader(tty).ReadString('\n')
	if err != nil {
		return "", fmt.Errorf("user name: %w", err)
	}
	return strings.TrimSpace(line), nil
}

// Ask prints a question and returns the line that the user types. It fails without a terminal.
func Ask(ctx context.Context, s *Streams, question string) (string, error) {
	tty, err := openTerminal(s.Err)
	if err != nil {
		return "", err
	}
	defer tty.Close()
	defer context.AfterFunc(ctx, func() { tty.Close() })() // closing the terminal ends the read
	fmt.Fprint(s.Err, question)
	line, err := bufio.NewReader(tty).ReadString('\n')
	return strings.TrimSpace(line), err
}

// Confirm asks a question, and returns nil only if the user types yes. Otherwise the error begins with outcome, such
// as "nothing was changed". Without a terminal, it also says that --yes is needed to do action.
func Confirm(ctx context.Context, s *Streams, question, outcome, action string) error {
	answer, err := Ask(ctx, s, question+" Type yes: ")
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return UsageError("%s: to %s, add --yes", outcome, action)
	case answer != "yes":
		return errors.New(outcome)
	}
	return nil
}

// openTerminal opens the controlling terminal for input, or fails if w is not a terminal. Prompts
// do not read standard input, which may carry data.
func openTerminal(w io.Writer) (*os.File, error) {
	if !IsTerminal(w) {
		return nil, errors.New("no terminal")
	}
	name := "/dev/tty"
	if runtime.GOOS == "windows" {
		name = "CONIN$"
	}
	return os.OpenFile(name, os.O_RDWR, 0) // Windows hides a password only if the file is open for writing too
}

// NewPassword holds the flag that supplies a new password.
type NewPassword struct {
	NewPasswordFile string `help:"File with the new password; by default the command asks on the terminal." placeholder:"FILE"`
}

// ReadNew reads the new password from the file, or asks for it twice.
func (p *NewPassword) ReadNew(s *Streams) (string, error) {
	if p.NewPasswordFile != "" {
		return ReadNewPassword(p.NewPasswordFile)
	}
	once, err := promptPassword(s.Err, "the new login")
	if err != nil {
		return "", errors.New("no new password: give --new-password-file, or start the command on a terminal")
	}
	again, err := promptPassword(s.Err, "the new login, again")
	if err == nil && once != again {
		err = errors.New("the two passwords differ")
	}
	return once, cmp.Or(err, password.CheckNew(once))
}
