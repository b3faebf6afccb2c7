package compat

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// backgroundTime is how long a recording waits before a step with await.
const backgroundTime = 3 * time.Second

// RecordBehaviour plays the scripts with the program of a release, as node and as command, and writes the outcomes
// into the release's folder. It leaves out the steps whose route, command or flag the release lacks.
func RecordBehaviour(ctx context.Context, commit, folder string) error {
	_, program, err := Release(ctx, commit)
	if err != nil {
		return err
	}
	offers, err := os.ReadFile(filepath.Join(folder, "offers.txt"))
	if err != nil {
		return err
	}
	for _, name := range scriptNames {
		lines, err := recordScript(ctx, program, name, routesOf(string(offers)))
		if err != nil {
			return fmt.Errorf("%s of %s: %w", name, commit, err)
		}
		if err := os.WriteFile(filepath.Join(folder, name+".json"), []byte(lines), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// unknownUsage is what the command line says of a command or flag that it lacks.
var unknownUsage = regexp.MustCompile(`unexpected argument|unknown flag|unknown command`)

func recordScript(ctx context.Context, program, name string, routes *regexp.Regexp) (string, error) {
	steps, err := readScript(name)
	if err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp("", "dapple-record-")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	p, stop, err := startPlayer(ctx, program, dir)
	if err != nil {
		return "", err
	}
	defer stop()
	var lines strings.Builder
	for _, step := range steps {
		s, err := parseStep(step)
		if err != nil {
			return "", err
		}
		if path, _, _ := strings.Cut(s.path, "?"); s.command == "" && !routes.MatchString(s.method+" "+path) {
			continue
		}
		if s.mode == "await" {
			time.Sleep(backgroundTime)
		}
		o, err := p.play(ctx, step)
		if err != nil {
			return "", fmt.Errorf("%s: %w", step, err)
		}
		if !unknownUsage.MatchString(o.stderr) {
			lines.WriteString(text(o) + "\n")
		}
	}
	return lines.String(), nil
}

// routesOf returns the pattern of the methods and paths in a list of offers.
func routesOf(offers string) *regexp.Regexp {
	var all []string
	for _, m := range regexp.MustCompile(`(?m)^route (.*)$`).FindAllStringSubmatch(offers, -1) {
		all = append(all, regexp.MustCompile(`\{\w+\}`).ReplaceAllLiteralString(m[1], `[^/]+`))
	}
	return regexp.MustCompile(`^(?:` + strings.Join(all, "|") + `)/?$`)
}

// startPlayer starts a new node with a program, and returns a player whose commands use that program too.
func startPlayer(ctx context.Context, program, dir string) (p *player, stop func(), err error) {
	c, err := Start(ctx, program, dir, 1)
	if err != nil {
		return nil, nil, err
	}
	if p, err = newPlayer(ctx, c.URLs[0], program, dir); err != nil {
		c.Kill()
		return nil, nil, err
	}
	return p, c.Kill, nil
}

// differences says how an outcome differs from that of a release, one line for each place. A new field is no difference.
func (o Outcome) differences(now Outcome) []string {
	switch {
	case strings.HasPrefix(o.Step, "vary "):
		return variantDifferences(o.Values[0].(map[string]any), now.Values[0].(map[string]any))
	case o.Status != now.Status:
		return []string{fmt.Sprintf("status: %d became %d", o.Status, now.Status)}
	}
	return slices.Compact(compare("", append([]any{}, o.Values...), append([]any{}, now.Values...)))
}

// readAll reads a file of JSON values.
func readAll[T any](name string) ([]T, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var all []T
	d := json.NewDecoder(f)
	d.UseNumber()
	for d.More() {
		var value T
		if err := d.Decode(&value); err != nil {
			return nil, err
		}
		all = append(all, value)
	}
	return all, nil
}
