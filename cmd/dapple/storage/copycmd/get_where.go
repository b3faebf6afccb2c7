package copycmd

import (
	"context"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// parsePrefix is parseDID for an argument beside --where, whose name may be empty.
func parsePrefix(text string) (client.DIDName, error) {
	scope, name, _ := strings.Cut(text, ":")
	if scope == "" || strings.Contains(scope, "/") || !utf8.ValidString(name) {
		return client.DIDName{}, fmt.Errorf("%q is not SCOPE or SCOPE:NAME", text)
	}
	return client.DIDName{Scope: scope, Name: name}, nil
}

// queryFiles yields the scopes and names of an argument's files that meet --where, or an error if there are none.
func (d *download) queryFiles(ctx context.Context, did client.DIDName, list *fileList) iter.Seq2[client.File, error] {
	q := client.FileQuery{Scope: did.Scope, Prefix: did.Name, Where: d.conditions}
	fits := func(string) bool { return true }
	if slices.Contains(list.collections, did) {
		q.Dataset, q.Prefix = did.Name, ""
	} else if slices.Contains(list.patterns, did) {
		// A query has room for one pattern of names, which --where may need.
		q.Prefix, _, _ = strings.Cut(did.Name, "*")
		fits = regexp.MustCompile("(?s)^" + strings.ReplaceAll(regexp.QuoteMeta(did.Name), `\*`, ".*") + "$").MatchString
	}
	return func(yield func(client.File, error) bool) {
		matched := false
		for found, err := range d.api.FindFiles(ctx, q) {
			if err != nil {
				yield(client.File{}, err)
				return
			}
			if !fits(found.Name) {
				continue
			}
			ignored, err := d.ignoresAsLost(ctx, &found)
			if ignored {
				continue
			}
			matched = true
			if !yield(client.File{Scope: found.Scope, Name: found.Name}, err) {
				return
			}
		}
		if !matched {
			yield(client.File{}, cli.WithCode(cli.ExitNotFound, fmt.Errorf("no file of %s matches --where %s",
				strings.TrimSuffix(didText(did), ":"), strings.Join(d.Where, " --where "))))
		}
	}
}

// ignoresAsLost reports whether --ignore-lost excludes a file.
func (d *download) ignoresAsLost(ctx context.Context, file *client.FolderEntry) (bool, error) {
	if !d.IgnoreLost || len(file.RSEs) > 0 {
		return false, nil
	}
	return locations.HasAvailability(ctx, d.api, client.DIDName{Scope: file.Scope, Name: file.Name}, "LOST")
}
