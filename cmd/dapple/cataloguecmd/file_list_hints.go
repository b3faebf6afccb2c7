package cataloguecmd

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rangetime"
	"github.com/dapple-catalogue/dapple/catalogue/where"
	"github.com/dapple-catalogue/dapple/client"
)

// explainEmpty says why a query found no files.
func (l *Ls) explainEmpty(ctx context.Context, api *client.Client, q client.FileQuery, warnings io.Writer) {
	if strings.Contains(q.Prefix, "*") {
		fmt.Fprintln(warnings, "warning: a prefix has no wildcards: omit the *, or use -r --where 'name=PATTERN'")
		return
	}
	sample := func(ctx context.Context, key string) (any, bool, error) {
		key, _, _ = strings.Cut(key, ".") // a suffix such as .like
		probe := client.FileQuery{Scope: q.Scope, Prefix: q.Prefix, Dataset: q.Dataset, Where: map[string]any{key + ".ne": nil}, WithMeta: true, Limit: 1}
		for file, err := range api.FindFiles(ctx, probe) {
			return file.Meta[key], true, err
		}
		return nil, key == "name" || key == "bytes", nil
	}
	explainEmpty(ctx, slices.DeleteFunc(slices.Clone(l.Where), where.IsObject), sample, fileMismatch, warnings)
}

// fileMismatch returns a warning if a condition of ls cannot match values like a stored one, and otherwise "".
func fileMismatch(c where.Condition, stored string) string {
	_, wantsTime := rangetime.Parse(c.Value)
	_, isTime := rangetime.Parse(stored)
	sameForm := len(stored) == len(c.Value) && rangetime.BeginsLike(stored, c.Value)
	if c.Operator == "=" && wantsTime && isTime && !sameForm {
		return fmt.Sprintf("%s compares text, and skips times that are spelt like %q: use >= and <", c, stored)
	}
	return c.Mismatch(stored)
}
