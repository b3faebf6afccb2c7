package trashcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// selection says which trash entries a dapple trash command acts on. An entry must match one command-line argument,
// if there are any, and all flags.
type selection struct {
	RSE   string       `name:"rse" env:"-" help:"Only at the RSEs of this expression." placeholder:"EXPRESSION" predictor:"rse"`
	Since cli.Duration `env:"-" help:"Only files that were deleted within this time, such as 2h." placeholder:"DURATION"`
	By    string       `env:"-" help:"Only files that this account has deleted." placeholder:"ACCOUNT" predictor:"account"`
	Rule  string       `env:"-" help:"Only files for which this rule was the last to lock them. The first digits of its id suffice." placeholder:"ID"`
	Files []string     `arg:"" optional:"" name:"entry" help:"The id of an entry, or SCOPE:NAME. A * at the end matches any text."`
}

// target is one argument: an id, a file, or all files of a scope whose names have a prefix.
type target struct {
	id          uint64
	scope, name string
	isPrefix    bool
}

func parseTarget(text string) (t target, err error) {
	if t.id, err = strconv.ParseUint(text, 10, 64); err == nil && t.id > 0 {
		return t, nil
	}
	scope, name, _ := strings.Cut(text, ":")
	t = target{scope: scope}
	t.name, t.isPrefix = strings.CutSuffix(name, "*")
	if scope == "" || name == "" || strings.Contains(scope+t.name, "*") {
		return t, cli.UsageError("%q is neither the id of an entry nor SCOPE:NAME; a * may only stand at the end, as in SCOPE:*", text)
	}
	return t, nil
}

func (t *target) matches(e *client.TrashEntry) bool {
	if t.id != 0 {
		return e.ID == t.id
	}
	return e.Scope == t.scope && (e.Name == t.name || t.isPrefix && strings.HasPrefix(e.Name, t.name))
}

// isEverything reports whether nothing narrows the selection.
func (s *selection) isEverything() bool {
	return s.RSE == "" && s.Since == 0 && s.By == "" && s.Rule == "" && len(s.Files) == 0
}

// buildQuery returns the trash query for the command's flags and one of its arguments, t, which must not be an
// entry id. The zero target selects all files. If t has a name or a prefix, the query omits the --since filter,
// because the name usually narrows the search more.
func (s *selection) buildQuery(t target) client.TrashQuery {
	q := client.TrashQuery{RSEExpression: s.RSE, DeletedBy: s.By, Scope: t.scope, Name: t.name}
	if strings.Trim(s.Rule, "0123456789abcdef") == "" { // other text matches no entry, which is not an error
		q.RuleID = s.Rule
	}
	if t.isPrefix {
		q.Name, q.Prefix = "", t.name
	}
	if t.name == "" && s.Since != 0 {
		q.Since = time.Now().Add(-time.Duration(s.Since))
	}
	return q
}

// listCandidates lists the trash entries that may match the targets, so the caller must still filter them. They
// are sorted by name if all targets are in one scope, and otherwise oldest first.
func (s *selection) listCandidates(ctx context.Context, api *client.Client, targets []target) (iter.Seq2[client.TrashEntry, error], error) {
	if len(targets) == 0 {
		return api.ListTrash(ctx, s.buildQuery(target{})), nil
	}
	inOneScope := !slices.ContainsFunc(targets, func(t target) bool { return t.id != 0 || t.scope != targets[0].scope })
	// For a query with a scope and no time filter, the server already sorts the entries by name.
	if q := s.buildQuery(targets[0]); inOneScope && len(targets) == 1 && q.Since.IsZero() {
		return api.ListTrash(ctx, q), nil
	}
	found, ids := map[uint64]client.TrashEntry{}, []uint64(nil)
	for _, t := range targets {
		if t.id != 0 {
			ids = append(ids, t.id)
			continue
		}
		for e, err := range api.ListTrash(ctx, s.buildQuery(t)) {
			if answer, ok := errors.AsType[*client.Error](err); ok && answer.Class == "ScopeNotFound" && !inOneScope {
				break
			} else if err != nil {
				return nil, err
			}
			found[e.ID] = e
		}
	}
	numbered, err := api.FindTrash(ctx, s.buildQuery(target{}), ids)
	maps.Copy(found, numbered)
	return cli.Each(slices.SortedFunc(maps.Values(found), func(a, b client.TrashEntry) int {
		if inOneScope && a.Name != b.Name {
			return strings.Compare(a.Name, b.Name)
		}
		return cmp.Compare(a.ID, b.ID)
	})), err
}

func (s *selection) passesFlags(e *client.TrashEntry, now time.Time) bool {
	deleted, err := time.Parse(time.RFC1123, e.DeletedAt)
	return (s.Since == 0 || err == nil && now.Sub(deleted) <= time.Duration(s.Since)) &&
		(s.By == "" || e.DeletedBy == s.By) && strings.HasPrefix(e.RuleID, s.Rule)
}

// listEntries lists the selected entries.
func (s *selection) listEntries(ctx context.Context, api *client.Client) iter.Seq2[client.TrashEntry, error] {
	return func(yield func(client.TrashEntry, error) bool) {
		if err := s.visitEntries(ctx, api, func(*target) bool { return false }, func(e client.TrashEntry) bool { return yield(e, nil) }); err != nil {
			yield(client.TrashEntry{}, err)
		}
	}
}

// visitEntries visits the selected entries. It ends with an error if an argument that needs an entry matches none.
func (s *selection) visitEntries(ctx context.Context, api *client.Client, needsEntry func(*target) bool, visit func(client.TrashEntry) bool) (err error) {
	targets, matched, now := make([]target, len(s.Files)), map[string]bool{}, time.Now()
	for i, text := range s.Files {
		if targets[i], err = parseTarget(text); err != nil {
			return err
		}
		matched[text] = !needsEntry(&targets[i])
	}
	entries, err := s.listCandidates(ctx, api, targets)
	if err != nil {
		return err
	}
	for e, err := range entries {
		if err != nil {
			return err
		}
		if !s.passesFlags(&e, now) {
			continue
		}
		wanted := len(targets) == 0
		for i := range targets {
			if targets[i].matches(&e) {
				wanted, matched[s.Files[i]] = true, true
			}
		}
		if wanted && !visit(e) {
			return nil
		}
	}
	if unmatched := slices.DeleteFunc(slices.Clone(s.Files), func(text string) bool { return matched[text] }); len(unmatched) > 0 {
		return cli.WithCode(cli.ExitNotFound, fmt.Errorf("the trash has no entry for %s that you may see; nothing was changed", strings.Join(unmatched, ", ")))
	}
	return nil
}

// checkKnown returns an error if an argument is neither a pattern nor a DID, and has no entry whatever the flags.
func (s *selection) checkKnown(ctx context.Context, api *client.Client) error {
	var doubtful selection
	for _, text := range s.Files {
		t, err := parseTarget(text)
		if t.id == 0 && !t.isPrefix {
			_, err = api.GetDID(ctx, client.DIDName{Scope: t.scope, Name: t.name})
		}
		if t.id != 0 || errors.Is(err, client.ErrNotFound) {
			doubtful.Files = append(doubtful.Files, text)
		} else if err != nil {
			return err
		}
	}
	if len(doubtful.Files) == 0 {
		return nil
	}
	return doubtful.visitEntries(ctx, api, func(*target) bool { return true }, func(client.TrashEntry) bool { return true })
}

// collectEntries returns the entries that dapple trash restore or dapple trash empty should change. all is the
// flag --all. The user must give either that flag or a selection, but not both.
// An argument must match an entry, or one of the files in others.
func (s *selection) collectEntries(ctx context.Context, api *client.Client, all bool, others ...client.DIDName) (found []client.TrashEntry, _ error) {
	if s.isEverything() != all {
		return nil, cli.UsageError("either select entries, by name or with --rse, --since, --by or --rule, or give --all")
	}
	needsEntry := func(t *target) bool {
		return !slices.ContainsFunc(others, func(f client.DIDName) bool { return t.matches(&client.TrashEntry{Scope: f.Scope, Name: f.Name}) })
	}
	err := s.visitEntries(ctx, api, needsEntry, func(e client.TrashEntry) bool {
		found = append(found, e)
		return true
	})
	if err != nil {
		return nil, err
	}

	selected := slices.Clone(others)
	for i := range found {
		selected = append(selected, nameOf(&found[i]))
	}
	return found, s.refuseAmbiguous(ctx, api, selected)
}

// refuseAmbiguous returns an error if an argument is the exact name of a file, and has also selected another file as
// a pattern. Such a name can come from xargs, and either reading could change the wrong files.
func (s *selection) refuseAmbiguous(ctx context.Context, api *client.Client, selected []client.DIDName) error {
	for _, text := range s.Files {
		t, err := parseTarget(text)
		if err != nil {
			return err
		}
		if !t.isPrefix {
			continue
		}

		other := slices.IndexFunc(selected, func(f client.DIDName) bool {
			return f.Scope == t.scope && strings.HasPrefix(f.Name, t.name) && !slices.Contains(s.Files, f.Scope+":"+f.Name)
		})
		if other < 0 {
			continue
		}

		// The query has none of the flags, because they may have left out the entries of that file.
		exact := client.DIDName{Scope: t.scope, Name: t.name + "*"}
		entries, err := client.Collect(api.ListTrash(ctx, client.TrashQuery{Scope: exact.Scope, Name: exact.Name}))
		if err != nil {
			return err
		}
		if len(entries) > 0 || slices.Contains(selected, exact) {
			return cli.UsageError("%q is the name of a file, and as a pattern it also selects %q; nothing was changed: give the ids that dapple trash list shows",
				text, t.scope+":"+selected[other].Name)
		}
	}
	return nil
}

// namesID reports whether one of the command-line arguments is the id of the trash entry e.
func (s *selection) namesID(e *client.TrashEntry) bool {
	return slices.Contains(s.Files, strconv.FormatUint(e.ID, 10))
}
