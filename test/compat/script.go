package compat

import (
	"bytes"
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
)

// scripts are played on a new node each. A line is a step, and indented lines continue it:
//
//	POST /rses/DISK {"city": "Geneva"}   a request by root
//	as ann: DELETE /rses/DISK            by another account, whose user name is its name
//	$ dapple rse list                    a shell command in an empty folder, with pipes as its output
//	rule = POST /rules {...}             keeps the first id of the output as ${rule}
//	await GET /dids/s/d/rules            the outcome depends on background work
//	vary POST /rses/R${n} {...}          repeated with each field missing or odd; ${n} counts the requests
//
// ${url}, ${dir} and ${password} are the node, the folder and root's password. ${long} has 300 characters.
// ${workbook} is the path of an .xlsx file with the columns name, size and temp.
//
//go:embed scripts/*.txt
var scripts embed.FS

//go:embed scripts/files.xlsx
var workbook []byte

// scriptNames are the names of the scripts, and of their recordings in the folder of a release.
var scriptNames = []string{"requests", "commands"}

// userPassword is the password of all accounts in scripts, except root.
const userPassword = "a long password"

// Outcome is the result of a step: the status of a request or the exit code of a command, and the JSON values or
// lines of its output. Times, ids, addresses and the folder are replaced by placeholders.
type Outcome struct {
	Step   string `json:"step"`
	Status int    `json:"status"`
	Values []any  `json:"values,omitempty"`
	// stderr is for people, and is not recorded.
	stderr string
}

// readScript returns the steps of a script.
func readScript(name string) ([]string, error) {
	content, err := scripts.ReadFile("scripts/" + name + ".txt")
	if err != nil {
		return nil, err
	}
	var steps []string
	for line := range strings.Lines(regexp.MustCompile(`\n +`).ReplaceAllString(string(content), " ")) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			steps = append(steps, line)
		}
	}
	return steps, nil
}

// parsedStep is a step taken apart. It has a command, or a method.
type parsedStep struct {
	keep, mode, account, command, method, path, body string
}

var stepSyntax = regexp.MustCompile(`^(?:(\w+) = )?(?:(await|vary) )?(?:as (\w+): )?(?:\$ (.+)|([A-Z]+) (\S+) ?(.*))$`)

func parseStep(step string) (parsedStep, error) {
	m := stepSyntax.FindStringSubmatch(step)
	if m == nil {
		return parsedStep{}, fmt.Errorf("%q is not a step", step)
	}
	return parsedStep{m[1], m[2], m[3], m[4], m[5], m[6], m[7]}, nil
}

// player plays steps at one node, with one program as dapple.
type player struct {
	node      client
	home      string
	variables map[string]string
	tokens    map[string]string
	varied    int
}

// newPlayer prepares a folder for the commands and their saved logins.
func newPlayer(ctx context.Context, url, program, home string) (*player, error) {
	home, err := filepath.EvalSymlinks(home)
	if err != nil {
		return nil, err
	}
	p := &player{node: newClient(url), home: home, tokens: map[string]string{}, variables: map[string]string{
		"url": url, "dir": filepath.Join(home, "work"), "password": rootPassword, "long": strings.Repeat("é", 300),
		"workbook": filepath.Join(home, "files.xlsx"),
	}}
	if p.tokens["root"], err = p.node.logIn(ctx, asRoot); err != nil {
		return nil, err
	}
	return p, errors.Join(
		os.MkdirAll(p.variables["dir"], 0o700), os.Symlink(program, filepath.Join(home, "dapple")),
		os.WriteFile(p.variables["workbook"], workbook, 0o600),
	)
}

// leave removes what newPlayer has put into the home folder for the commands.
func (p *player) leave() error {
	return errors.Join(os.Remove(filepath.Join(p.home, "dapple")), os.Remove(p.variables["workbook"]))
}

// succeed plays steps, and returns an error for the first one that fails.
func (p *player) succeed(ctx context.Context, steps ...string) error {
	for _, step := range steps {
		o, err := p.play(ctx, step)
		if err != nil {
			return fmt.Errorf("%s: %w", step, err)
		}
		if !slices.Contains([]int{0, http.StatusOK, http.StatusCreated}, o.Status) {
			return fmt.Errorf("%s: status %d: %s %s", step, o.Status, text(o.Values), o.stderr)
		}
	}
	return nil
}

// play plays a step once.
func (p *player) play(ctx context.Context, step string) (Outcome, error) {
	s, err := parseStep(step)
	if err != nil {
		return Outcome{}, err
	}
	o, out := Outcome{Step: step}, ""
	switch {
	case s.mode == "vary":
		o.Values, err = p.vary(ctx, s)
		return o, err
	case s.command != "":
		o.Status, out, o.stderr, err = p.run(ctx, s.command)
	default:
		o.Status, out, err = p.send(ctx, s)
	}
	if s.keep != "" {
		p.variables[s.keep] = keptValue(s.keep, out)
	}
	o.Values = p.plainValues(out)
	return o, err
}

// keptValue returns the number in the field with the variable's name, or else the first id.
func keptValue(name, out string) string {
	if m := regexp.MustCompile(`"` + name + `": ?(\d+)`).FindStringSubmatch(out); m != nil {
		return m[1]
	}
	return cmp.Or(hexID.FindString(out), "0")
}

// commandTime bounds a command. It is much longer than any takes, also on a busy machine.
const commandTime = 3 * time.Minute

func (p *player) run(ctx context.Context, command string) (code int, stdout, stderr string, err error) {
	ctx, cancel := context.WithTimeout(ctx, commandTime)
	defer cancel()
	var out, problems bytes.Buffer
	cmd := exec.CommandContext(ctx, "sh", "-c", command)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = p.variables["dir"], &out, &problems, time.Minute
	cmd.Env = environ.Dapple("PATH="+p.home+":"+os.Getenv("PATH"), "HOME="+p.home, "XDG_CONFIG_HOME="+p.home+"/config", "TZ=UTC", "LC_ALL=C")
	cmd.Env = append(cmd.Env, "DAPPLE_URL="+p.node.url) // without a login, commands would use the default address
	for name, value := range p.variables {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	var exit *exec.ExitError
	if err = cmd.Run(); errors.As(err, &exit) {
		code, err = exit.ExitCode(), ctx.Err()
	}
	return code, out.String(), problems.String(), err
}

// send sends a request. The output of a refusal is its class, because the message is for people.
func (p *player) send(ctx context.Context, s parsedStep) (status int, out string, err error) {
	account := cmp.Or(s.account, "root")
	if p.tokens[account] == "" {
		login := map[string]string{"X-Rucio-Account": account, "X-Rucio-Username": account, "X-Rucio-Password": userPassword}
		if p.tokens[account], err = p.node.logIn(ctx, login); err != nil {
			return 0, "", err
		}
	}
	expand := func(text string) string {
		return os.Expand(text, func(name string) string { return p.variables[name] })
	}
	p.node.token = p.tokens[account]
	a, _, err := p.node.ask(ctx, Answer{Method: s.method, Path: expand(s.path), Body: expand(s.body)})
	if a.Status >= http.StatusBadRequest {
		a.Values = []any{class(a)}
	}
	for _, value := range a.Values {
		out += text(value) + "\n"
	}
	return a.Status, out, err
}

var (
	hexID = regexp.MustCompile(`\b[0-9a-f]{32}\b`)
	// unsteady are the parts of an output that differ from run to run, each with its placeholder.
	unsteady = []struct {
		pattern     *regexp.Regexp
		placeholder string
	}{
		{regexp.MustCompile(`\w{3}, \d\d \w{3} \d{4} [\d:]{8} (UTC|GMT)|\d{4}-\d\d-\d\d([ T]\d\d:\d\d(:[\d.]+)?( UTC|Z)?)?`), "TIME"},
		{hexID, "ID"},
		{regexp.MustCompile(`\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b`), "UUID"},
		{regexp.MustCompile(`(@|cluster )[0-9a-f]{8,16}\b`), "${1}ID"},
		{regexp.MustCompile(`(?m)^[\d.]+ s: \d+ files/s, \d+ replicas/s`), "SPEED"},
		{regexp.MustCompile(`127\.0\.0\.1:\d+`), "ADDRESS"},
		{regexp.MustCompile(`("(?:revision|version|lease|index|until|unchanged_since)": ?)\d+`), "${1}0"},
	}
)

// plainValues returns the JSON values of an output, or else its lines without their alignment.
func (p *player) plainValues(out string) []any {
	out = strings.ReplaceAll(out, p.variables["dir"], "/DIR")
	for _, u := range unsteady {
		out = u.pattern.ReplaceAllString(out, u.placeholder)
	}
	all := values([]byte(out))
	if len(all) != 1 || all[0] != any(out) {
		return all
	}
	all = nil
	for line := range strings.Lines(out) {
		all = append(all, alignment.ReplaceAllString(strings.TrimRight(line, " \n"), "  "))
	}
	return all
}

var alignment = regexp.MustCompile(`  +`)
