package replicas

import (
	"iter"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// A confined account may name replicas by URL if it can read the files of all these URLs. Any other URL refuses the
// request, whether it belongs to a hidden file or to none. So the account learns nothing of other scopes, and no
// program takes a hidden file for a missing one.

func errUnreadableURL(text string) error {
	return command.Errorf(command.CodeAccessDenied,
		"The account is confined, and can use only the URLs of replicas in its own and granted scopes. This URL does not name one: %.512s ", text)
}

// readableFilesAt is filesAtURLs for a confined account. It looks up each text by itself, because filesAtURLs reads on
// after an unknown text, but would stop at a hidden one. A later text's error, or the time, would tell the two apart.
func readableFilesAt(req *edge.Request, rseName string, texts []string) (iter.Seq2[did.PFNFile, error], error) {
	var files []did.PFNFile
	err := req.ReadBeyondConfinement(func(whole kv.View, readable []string) error {
		for _, text := range texts {
			if err := req.Context().Err(); err != nil {
				return err
			}

			found, err := kv.Collect(filesAtURLs(whole, rseName, []string{text}))
			if err != nil && command.CodeOf(err) != command.CodeInvalidPath { // a hidden file can end the search before that error
				return err
			}
			if len(found) == 0 || !slices.Contains(readable, found[0].Scope) {
				return errUnreadableURL(text)
			}
			files = append(files, found[0])
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	return kv.Rows(func(yield func(did.PFNFile) bool) error {
		slices.Values(files)(yield)
		return nil
	}), nil
}

// translateConfined replaces all URLs with their replicas, because apply refuses the PFNs of a confined account. Apply
// then checks that the account owns their scopes.
func (t *declaration) translateConfined(req *edge.Request) error {
	if len(t.pfns) == 0 {
		return nil
	}
	_ = req.WaitFor(req.Shared.Freshness().ReadIndex) // if that fails, the node's own state must do

	named := declaration{reworded: map[resultItem][]string{}}
	err := req.ReadBeyondConfinement(func(whole kv.View, readable []string) error {
		d, err := newDeclaredURLs(req.Context(), whole, len(t.pfns))
		if err != nil {
			return err
		}

		seen := map[string]bool{}
		for _, text := range t.pfns {
			if seen[text] {
				continue
			}
			seen[text] = true

			match, err := d.certainMatch(text)
			if err != nil && !isAboutTheText(err) {
				return err
			}
			if !match.Exists || !slices.Contains(readable, match.Scope) {
				return errUnreadableURL(text)
			}
			named.add(text, match)
		}
		return nil
	})

	*t = named
	return err
}

// certainMatch returns the one replica that a PFN or link names. Otherwise the result's Exists is false.
func (d *declaredURLs) certainMatch(text string) (did.PFNMatch, error) {
	replica, err := d.linkOf(text)
	if err != nil {
		return did.PFNMatch{}, err
	}
	if replica != nil {
		return did.PFNMatch{RSE: replica.rse, Scope: replica.Scope, Name: replica.Name, Exists: true}, nil
	}

	match, _, err := d.pfns.FindOnly(text)
	if err != nil {
		return did.PFNMatch{}, err
	}

	isGuess, err := d.isGuess(text, match)
	if err != nil {
		return did.PFNMatch{}, err
	}
	match.Exists = match.Exists && !isGuess
	return match, nil
}
