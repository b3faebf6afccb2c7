package compat

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Logins that the answers of a release have. The password of ann is in firstStory.
var (
	asRoot = map[string]string{"X-Rucio-Account": "root", "X-Rucio-Username": rootUser, "X-Rucio-Password": rootPassword}
	asAnn  = map[string]string{"X-Rucio-Account": "ann", "X-Rucio-Username": "ann", "X-Rucio-Password": "a long password"}
)

// clusters are those whose folders are kept of each release.
var clusters = []struct {
	name  string
	nodes int
}{{"one", 1}, {"three", 3}}

// Record makes the folder of a release: its lists, data folders with the answers that it gives, and its behaviour.
func Record(ctx context.Context, commit, folder string) error {
	source, program, err := Release(ctx, commit)
	if err != nil {
		return err
	}
	work, err := os.MkdirTemp("", "dapple-record-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(work) }()
	if err = os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	for _, cluster := range clusters {
		name, nodes := cluster.name, cluster.nodes
		dir := filepath.Join(work, name)
		if err = os.Mkdir(dir, 0o700); err != nil {
			return err
		}
		if err = recordCluster(ctx, source, program, dir, nodes, filepath.Join(folder, name)); err != nil {
			return fmt.Errorf("%s of %s: %w", name, commit, err)
		}
	}
	return RecordBehaviour(ctx, commit, folder)
}

// recordCluster fills a cluster, writes its answers to output.json, kills it and packs its folders
// into output.tar.gz. Beside them it writes what the program offers.
func recordCluster(ctx context.Context, source, program, dir string, nodes int, output string) error {
	c, err := Start(ctx, program, dir, nodes)
	if err != nil {
		return err
	}
	defer c.Kill()
	said, err := c.fill(ctx, program)
	if err != nil {
		return err
	}
	offers, err := Offers(ctx, program, source, c.URLs[0])
	if err != nil {
		return err
	}
	c.Kill()
	logs, err := filepath.Glob(filepath.Join(dir, "*.log"))
	if err != nil {
		return err
	}
	for _, log := range logs {
		if err := os.Remove(log); err != nil {
			return err
		}
	}
	if err = cutReserves(dir); err != nil {
		return err
	}
	var lines strings.Builder
	for _, a := range said {
		lines.WriteString(text(a) + "\n")
	}
	return errors.Join(
		os.WriteFile(output+".json", []byte(lines.String()), 0o644), pack(dir, output+".tar.gz"),
		os.WriteFile(filepath.Join(filepath.Dir(output), "offers.txt"), []byte(strings.Join(offers, "\n")+"\n"), 0o644),
	)
}

// fill makes records of every kind in a new cluster, and returns what it answers to all questions.
func (c *Cluster) fill(ctx context.Context, program string) ([]Answer, error) {
	root := newClient(c.URLs[0])
	// Releases up to 0.4.0 need a cookie to show a write at the next node. New has no error to return.
	root.http.Jar, _ = cookiejar.New(nil)
	var err error
	if root.token, err = root.logIn(ctx, asRoot); err != nil {
		return nil, err
	}
	steps, asked, err := root.known(ctx)
	if err != nil {
		return nil, err
	}
	hasTrash, err := root.serves(ctx, "/trash")
	if err != nil {
		return nil, err
	}
	if hasTrash {
		if err = c.playFilesStory(ctx, program); err != nil {
			return nil, err
		}
		asked = slices.Concat(asked, filesQuestions)
	}
	for i, s := range steps {
		root.url = c.URLs[i%len(c.URLs)]
		a := Answer{Method: s.method, Path: s.path, Body: s.body}
		if s.key != "" {
			a.Headers = map[string]string{"Idempotency-Key": s.key}
		}
		if a, _, err = root.ask(ctx, a); err != nil {
			return nil, err
		}
		if a.Status >= 300 {
			return nil, fmt.Errorf("%s %s %s: %d %s", a.Method, a.Path, a.Body, a.Status, text(a.Values))
		}
	}
	root.url = c.URLs[0]
	answers, err := root.logins(ctx)
	if err != nil {
		return nil, err
	}
	for _, q := range asked {
		answers = append(answers, q.each()...)
	}
	for i, q := range answers {
		if answers[i], _, err = root.ask(ctx, q); err != nil {
			return nil, err
		}
	}
	return answers, nil
}

// known returns the steps and questions that a release understands.
func (c client) known(ctx context.Context) ([]step, []question, error) {
	hasRules, err := c.serves(ctx, "/rules")
	if err != nil {
		return nil, nil, err
	}
	if !hasRules {
		return append(slices.Clone(firstStory), lifetimePast), firstQuestions, nil
	}
	return slices.Concat(firstStory, rulesStory), slices.Concat(firstQuestions, rulesQuestions), nil
}

// serves reports whether the node has a GET route for a path.
func (c client) serves(ctx context.Context, path string) (bool, error) {
	a, _, err := c.ask(ctx, Answer{Method: http.MethodGet, Path: path})
	return a.Status != http.StatusNotFound, err
}

// logins returns what shows that logins, tokens and revocations are kept.
func (c client) logins(ctx context.Context) ([]Answer, error) {
	all := []Answer{{Method: http.MethodGet, Path: "/auth/userpass", Headers: asAnn}}
	for _, revoked := range []bool{false, true} {
		token, err := c.logIn(ctx, asAnn)
		if err != nil {
			return nil, err
		}
		if revoked {
			a, _, err := c.ask(ctx, Answer{Method: http.MethodPost, Path: "/auth/revoke", Body: `{"token": "` + token + `"}`})
			if err != nil || a.Status >= 300 {
				return nil, fmt.Errorf("revoke: %d %w", a.Status, err)
			}
		}
		all = append(all, Answer{Method: http.MethodGet, Path: "/accounts/whoami", Headers: map[string]string{"X-Rucio-Auth-Token": token}})
	}
	for _, s := range firstStory {
		if s.key != "" {
			all = append(all, Answer{Method: s.method, Path: s.path, Body: s.body, Headers: map[string]string{"Idempotency-Key": s.key}})
		}
	}
	return all, nil
}

// each returns a question for each of its names.
func (q question) each() []Answer {
	names := q.names
	if names == nil {
		names = []string{""}
	}
	all := make([]Answer, len(names))
	for i, name := range names {
		all[i] = Answer{Method: q.method, Path: strings.ReplaceAll(q.path, "{}", name), Body: strings.ReplaceAll(q.body, "{}", name)}
	}
	return all
}

// answers reads what recordCluster has written.
func answers(name string) ([]Answer, error) { return readAll[Answer](name) }
