package cataloguecmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"iter"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/where"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

type didListCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Type       string       `env:"-" default:"all" enum:"all,collection,dataset,container,file" help:"all, collection, dataset, container or file."`
	Where      []string     `env:"-" sep:"none" help:"Condition on the metadata, such as run_number=7, 'events>=1000' or project=None for no value. A DID must meet all conditions." placeholder:"KEY=VALUE"`
	UnreadFor  cli.Duration `env:"-" help:"Only DIDs that are older than this and have not been read within this time." placeholder:"365d"`
	Sort       string       `env:"-" default:"name" enum:"name,size" help:"Sort by name or size. size lists the 100 largest DIDs first, or as many as --limit sets."`
	Limit      int          `env:"-" help:"Maximum number of lines." placeholder:"N"`
	Names      string       `arg:"" optional:"" name:"scope[:pattern]" help:"Scope, or SCOPE:PATTERN, where * stands for any text in both. Without it, the scopes are listed." predictor:"scope"`
}

// Run searches the scope, or all scopes that match a pattern.
func (l *didListCmd) Run(ctx context.Context, s *cli.Streams) error {
	if l.Names == "" {
		if len(l.Where) > 0 || l.UnreadFor > 0 || l.Limit > 0 || l.Type != "all" || l.Sort != "name" {
			return cli.UsageError("without a scope, this command lists the scopes and takes no search flags; to search all scopes, add '*'")
		}
		return (&scopeListCmd{Viewer: l.Viewer, Format: l.Format}).Run(ctx, s)
	}
	search, err := l.buildSearch()
	if err != nil {
		return err
	}
	columns := []cli.Column[client.FoundDID]{
		cli.Col("NAME", func(d *client.FoundDID) string { return d.Scope + ":" + d.Name }),
		cli.Col("TYPE", func(d *client.FoundDID) string { return d.Type }),
		cli.Col("FILES", func(d *client.FoundDID) string { return cli.FormatCount(d.Length) }),
		cli.Col("SIZE", func(d *client.FoundDID) string { return cli.FormatSize(d.Bytes) }),
	}
	if l.UnreadFor > 0 {
		columns = append(columns, cli.Col("LAST READ", func(d *client.FoundDID) string { return cli.Moment(d.AccessedAt) }))
	}
	return l.View(ctx, s, func(api *client.Client) error {
		found := onEmpty(findDIDs(ctx, api, search, s.Err, !l.ForPrograms()), func() {
			explainEmpty(ctx, l.Where, sampleDIDs(api, search), where.Condition.Mismatch, s.Err)
		})
		if l.Sort == "size" {
			largest, _, err := cli.KeepLargest(found, cmp.Or(l.Limit, 100), bytesOfFound)
			if err != nil {
				return err
			}
			found = cli.Each(largest)
		}
		return cli.PrintList(s, &l.Format, cli.AtMost(found, l.Limit), columns...)
	})
}

// searchOptions maps the keys that the API treats as search options, rather than as metadata, to the
// arguments that set them.
var searchOptions = map[string]string{"name": "SCOPE:PATTERN", "type": "--type", "limit": "--limit"}

// buildSearch builds the DID search from the command's arguments.
func (l *didListCmd) buildSearch() (client.DIDSearch, error) {
	search := client.DIDSearch{Type: l.Type, Conditions: map[string]string{}, MixedKeys: true}
	if search.Scope, search.Name, _ = strings.Cut(l.Names, ":"); search.Scope == "" {
		return search, cli.UsageError("%q has no scope: give SCOPE or SCOPE:PATTERN", l.Names)
	}
	if l.UnreadFor > 0 {
		since := time.Now().Add(-time.Duration(l.UnreadFor)).UTC().Format(time.RFC3339)
		search.Any = []map[string]any{{"accessed_at.lt": since}, {"accessed_at": nil, "created_at.lt": since}}
	}
	if err := l.addConditions(&search); err != nil {
		return search, err
	}
	if l.Sort != "size" {
		search.Limit = l.Limit
	}
	// By default, the API returns a dataset's size as of its last close, so an open dataset would have none. Ask for
	// current sizes, and for creation and access times, if the search may need them.
	search.Current = l.Type != "file" || len(l.Where) > 0 || l.UnreadFor > 0 || l.Sort == "size"
	return search, nil
}

// parameterKeys are the metadata keys that clash with the API's query parameters. Conditions on
// them must be sent in the parameter filters.
var parameterKeys = []string{"after", "consistency", "filters", "long", "max_stale", "offset", "page_size", "page_time", "sort", "with"}

// addConditions adds the conditions of --where to a search.
func (l *didListCmd) addConditions(search *client.DIDSearch) error {
	for _, text := range l.Where {
		condition, err := where.ForSearch(text, time.Local)
		if err != nil {
			return cli.UsageError("--where %w", err)
		}
		key := condition.Filter()
		if earlier, twice := search.Conditions[key]; twice && earlier != condition.Value {
			return cli.UsageError("--where has two such conditions on %s: give one", key)
		}
		if option, taken := searchOptions[key]; taken {
			return cli.UsageError("--where does not search by %s: use %s", key, option)
		}
		search.Conditions[key] = condition.Value
	}
	for key, value := range search.Conditions {
		if !slices.Contains(parameterKeys, key) {
			continue
		}
		if search.Any == nil {
			search.Any = []map[string]any{{}}
		}
		for _, group := range search.Any {
			group[key] = value
		}
		delete(search.Conditions, key)
	}
	return nil
}

// findDIDs runs a search, scope by scope if its scope contains a wildcard. With mustExist, it warns if the
// result is empty because the scope does not exist.
func findDIDs(ctx context.Context, api *client.Client, search client.DIDSearch, warnings io.Writer, mustExist bool) iter.Seq2[client.FoundDID, error] {
	return func(yield func(client.FoundDID, error) bool) {
		pattern, scopes := search.Scope, []string{search.Scope}
		matching := func() (matching []string, err error) {
			all, err := api.Scopes(ctx)
			for _, scope := range all {
				if fits, _ := path.Match(pattern, scope); fits || scope == pattern {
					matching = append(matching, scope)
				}
			}
			if err == nil && len(matching) == 0 {
				fmt.Fprintf(warnings, "warning: no scope is called %s\n", pattern)
			}
			return matching, err
		}
		if strings.Contains(pattern, "*") {
			var err error
			if scopes, err = matching(); err != nil {
				yield(client.FoundDID{}, err)
				return
			}
		}
		found := false
		for _, search.Scope = range scopes {
			for d, err := range api.SearchDIDs(ctx, search) {
				found = true
				if !yield(d, err) || err != nil {
					return
				}
			}
		}
		if found || !mustExist || len(scopes) == 0 {
			return
		}
		if _, err := matching(); err != nil {
			yield(client.FoundDID{}, err)
		}
	}
}

func bytesOfFound(d client.FoundDID) uint64 {
	if d.Bytes == nil {
		return 0
	}
	return *d.Bytes
}
