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

// Record makes the folder of a release: its stored data with the answers that it gives, what it offers, and its behaviour.
func Record(ctx context.Context, commit, folder string) error {
	r, err := findRelease(commit)
	if err != nil {
		return err
	}
	if err = os.MkdirAll(folder, 0o755); err != nil {
		return err
	}

	for _, cluster := range clusters {
		output := filepath.Join(folder, cluster.name)
		err = recordArchive(output+".tar.gz", func(dir string) error { return recordCluster(ctx, r, dir, cluster.nodes, output) })
		if err != nil {
			return err
		}
	}
	if err = RecordStored(ctx, commit, folder); err != nil {
		return err
	}
	return RecordBehaviour(ctx, commit, folder)
}

// recordArchive lets record fill a temporary folder, and packs it without the output of the nodes.
func recordArchive(archive string, record func(dir string) error) error {
	temporary, err := os.MkdirTemp("", "dapple-record-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(temporary) }()
	dir, err := filepath.EvalSymlinks(temporary)
	if err != nil {
		return err
	}
	if err = record(dir); err != nil {
		return fmt.Errorf("%s: %w", archive, err)
	}

	logs, err := filepath.Glob(filepath.Join(dir, "*.log"))
	for _, log := range logs {
		err = errors.Join(err, os.Remove(log))
	}
	return errors.Join(err, cutReserves(dir), pack(dir, archive))
}

// recordCluster fills a cluster in dir, writes its answers to output.json, and kills it. Beside the answers, it writes
// what the program offers.
func recordCluster(ctx context.Context, r release, dir string, nodes int, output string) error {
	source, program, err := Release(ctx, r.commit)
	if err != nil {
		return err
	}
	c, err := Start(ctx, program, dir, nodes)
	if err != nil {
		return err
	}
	defer c.Kill()

	said, err := c.fill(ctx, r, program)
	if err != nil {
		return err
	}
	offers, err := Offers(ctx, program, source, c.URLs[0])
	if err != nil {
		return err
	}
	return errors.Join(
		writeAnswers(output+".json", said),
		os.WriteFile(filepath.Join(filepath.Dir(output), "offers.txt"), []byte(strings.Join(offers, "\n")+"\n"), 0o644),
	)
}

// fill makes records of every kind that a release has in a new cluster, and returns what it answers to all questions.
func (c *Cluster) fill(ctx context.Context, r release, program string) ([]Answer, error) {
	root, err := c.logInAsRoot(ctx)
	if err != nil {
		return nil, err
	}
	if err = c.playCommands(ctx, program, r.commandStory()); err != nil {
		return nil, err
	}
	if err = root.tell(ctx, r.story(), c.URLs); err != nil {
		return nil, err
	}

	logins, err := root.logins(ctx)
	if err != nil {
		return nil, err
	}
	return root.askAll(ctx, slices.Concat(logins, eachOf(r.questions())))
}

// logInAsRoot returns a client of the first node.
func (c *Cluster) logInAsRoot(ctx context.Context) (root client, err error) {
	root = newClient(c.URLs[0])
	// Releases up to 0.4.0 need a cookie to show a write at the next node. New has no error to return.
	root.http.Jar, _ = cookiejar.New(nil)
	root.token, err = root.logIn(ctx, asRoot)
	return root, err
}

// tell sends the steps of a story to one node after the other.
func (c client) tell(ctx context.Context, story []step, urls []string) error {
	for i, s := range story {
		c.url = urls[i%len(urls)]
		request := Answer{Method: s.method, Path: s.path, Body: s.body}
		if s.key != "" {
			request.Headers = map[string]string{"Idempotency-Key": s.key}
		}

		a, _, err := c.ask(ctx, request)
		if err != nil {
			return err
		}
		if a.Status >= http.StatusMultipleChoices {
			return fmt.Errorf("%s %s %s: %d %s", a.Method, a.Path, a.Body, a.Status, text(a.Values))
		}
	}
	return nil
}

func (c client) askAll(ctx context.Context, questions []Answer) (said []Answer, err error) {
	said = make([]Answer, len(questions))
	for i, q := range questions {
		if said[i], _, err = c.ask(ctx, q); err != nil {
			return nil, err
		}
	}
	return said, nil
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

// eachOf returns a request for each name of each question.
func eachOf(questions []question) (all []Answer) {
	for _, q := range questions {
		names := q.names
		if names == nil {
			names = []string{""}
		}
		for _, name := range names {
			all = append(all, Answer{Method: q.method, Path: strings.ReplaceAll(q.path, "{}", name), Body: strings.ReplaceAll(q.body, "{}", name)})
		}
	}
	return all
}

// writeAnswers writes one answer per line.
func writeAnswers(name string, said []Answer) error {
	var lines strings.Builder
	for _, a := range said {
		lines.WriteString(text(a) + "\n")
	}
	return os.WriteFile(name, []byte(lines.String()), 0o644)
}
