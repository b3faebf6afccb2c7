package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

// mutant is a planted bug.
type mutant struct {
	name   string
	patch  []byte
	checks []*regexp.Regexp
	run    string
}

var (
	checkLine   = regexp.MustCompile(`(?m)^check: (.+)`)
	runLine     = regexp.MustCompile(`(?m)^run: (.+)`)
	patchedFile = regexp.MustCompile(`(?m)^\+\+\+ b/(\S+)`)
)

// readMutants returns the mutants with the given names. Without names, it returns all mutants of the suite.
func (s *suite) readMutants(names []string) (all []*mutant, err error) {
	folder := filepath.Join(s.folder, "testdata", "mutants")
	if len(names) == 0 {
		entries, err := os.ReadDir(folder)
		if err != nil {
			return nil, err
		}
		for _, entry := range entries {
			names = append(names, strings.TrimSuffix(entry.Name(), ".patch"))
		}
	}
	for _, name := range names {
		m, err := s.readMutant(filepath.Join(folder, name+".patch"))
		if err != nil {
			return nil, fmt.Errorf("mutant %s: %w", name, err)
		}
		all = append(all, m)
	}
	return all, nil
}

func (s *suite) readMutant(path string) (*mutant, error) {
	patch, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	m := &mutant{name: strings.TrimSuffix(filepath.Base(path), ".patch"), patch: patch}
	for _, line := range checkLine.FindAllSubmatch(patch, -1) {
		check, err := regexp.Compile(fmt.Sprintf(s.report, line[1]))
		if err != nil {
			return nil, err
		}
		m.checks = append(m.checks, check)
	}
	if m.checks == nil {
		return nil, fmt.Errorf(`%s has no line that begins with "check: "`, path)
	}
	if line := runLine.FindSubmatch(patch); line != nil {
		m.run = string(line[1])
	}
	return m, nil
}

// apply writes patched copies of the mutant's files to dir. It returns their paths by those of the originals.
func (m *mutant) apply(ctx context.Context, dir string) (map[string]string, error) {
	copies := map[string]string{}
	for _, match := range patchedFile.FindAllSubmatch(m.patch, -1) {
		original := string(match[1])
		source, err := os.ReadFile(original)
		if err != nil {
			return nil, fmt.Errorf("the code has moved, so make the patch again: %w", err)
		}
		copies[original] = filepath.Join(dir, original)
		if err := os.MkdirAll(filepath.Dir(copies[original]), 0o700); err != nil {
			return nil, err
		}
		if err := os.WriteFile(copies[original], source, 0o600); err != nil {
			return nil, err
		}
	}
	patch := exec.CommandContext(ctx, "patch", "-p1", "--force", "--silent", "-d", dir)
	patch.Stdin = bytes.NewReader(m.patch)
	if output, err := patch.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("the code has changed, so make the patch again: %w: %s", err, output)
	}
	return copies, nil
}

// build compiles the tests of a folder with the mutant. It writes only to dir, and returns the path of the program.
func (m *mutant) build(ctx context.Context, folder, dir string) (string, error) {
	copies, err := m.apply(ctx, dir)
	if err != nil {
		return "", err
	}
	text, err := json.Marshal(map[string]any{"Replace": copies})
	if err != nil {
		return "", err
	}
	overlay, program := filepath.Join(dir, "overlay.json"), filepath.Join(dir, "mutant.test")
	if err := os.WriteFile(overlay, text, 0o600); err != nil {
		return "", err
	}
	compile := exec.CommandContext(ctx, "go", "test", "-c", "-vet=off", "-overlay", overlay, "-o", program, "./"+folder)
	if output, err := compile.CombinedOutput(); err != nil {
		return "", fmt.Errorf("compile: %w\n%s", err, output)
	}
	return program, nil
}
