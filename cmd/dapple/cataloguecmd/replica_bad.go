package cataloguecmd

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// declaredReplicas holds the arguments of the commands that declare replicas bad or suspicious.
type declaredReplicas struct {
	Reason string   `env:"-" required:"" help:"What is wrong with the replicas." placeholder:"TEXT"`
	Which  []string `arg:"" name:"replica" help:"An RSE followed by the files as SCOPE:NAME, or the PFNs of the replicas."`
}

// parseReplicas parses the arguments as PFNs, or as an RSE followed by file names.
func (d *declaredReplicas) parseReplicas() (list []any, err error) {
	if rse := d.Which[0]; !strings.Contains(rse, ":") && !strings.Contains(rse, "/") {
		for _, argument := range d.Which[1:] {
			var file cli.DIDName
			if err := file.UnmarshalText([]byte(argument)); err != nil {
				return nil, cli.UsageError("%w", err)
			}
			list = append(list, map[string]string{"scope": file.Scope, "name": file.Name, "rse": rse})
		}
		if len(list) == 0 {
			return nil, cli.UsageError("name the files at %s too: SCOPE:NAME", rse)
		}
		return list, nil
	}
	for _, pfn := range d.Which {
		if !strings.Contains(pfn, "/") {
			return nil, cli.UsageError("%s may have several replicas: name the RSE before it", pfn)
		}
		list = append(list, pfn)
	}
	return list, nil
}

// declareReplicas declares the replicas, and prints those that the node refused. The parameter as
// is "bad" or "suspicious". key is the API's field name for the list of replicas.
func (d *declaredReplicas) declareReplicas(ctx context.Context, s *cli.Streams, api *client.Client, as, key string) error {
	replicas, err := d.parseReplicas()
	if err != nil {
		return err
	}
	var refused map[string][]string
	if err := api.Call(ctx, http.MethodPost, []string{"replicas", as}, map[string]any{key: replicas, "reason": d.Reason}, &refused); err != nil {
		return err
	}
	n := 0
	for _, rse := range slices.Sorted(maps.Keys(refused)) {
		for _, problem := range refused[rse] {
			n++
			fmt.Fprintf(s.Err, "dapple: %s: %s\n", rse, cli.EscapeControls(problem))
		}
	}
	if n > 0 {
		return cli.WithCode(cli.ExitConflict, fmt.Errorf("%d of %d replicas were not declared %s", n, len(replicas), as))
	}
	return s.ConfirmSuccess(nil, "%d declared %s", len(replicas), as)
}

type replicaBadCmd struct {
	cli.Caller       `embed:""`
	declaredReplicas `embed:""`
}

// Run declares the replicas bad.
func (b *replicaBadCmd) Run(ctx context.Context, s *cli.Streams) error {
	return b.Do(ctx, s, func(api *client.Client) error { return b.declareReplicas(ctx, s, api, "bad", "replicas") })
}

type replicaSuspiciousCmd struct {
	cli.Caller       `embed:""`
	declaredReplicas `embed:""`
}

// Run declares the replicas suspicious.
func (c *replicaSuspiciousCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.Do(ctx, s, func(api *client.Client) error { return c.declareReplicas(ctx, s, api, "suspicious", "pfns") })
}

type replicaListBadCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	State      cli.Upper    `env:"-" default:"BAD" enum:"BAD,SUSPICIOUS,TEMPORARY_UNAVAILABLE,RECOVERED,DELETED,LOST" placeholder:"STATE" help:"State of the declarations: BAD, SUSPICIOUS, TEMPORARY_UNAVAILABLE, RECOVERED, DELETED or LOST."`
	RSE        string       `name:"rse" env:"-" help:"Only replicas at this RSE." predictor:"rse"`
	Younger    cli.Duration `env:"-" help:"Only declarations that are younger than this." placeholder:"3d"`
	Limit      int          `env:"-" help:"Maximum number of lines." placeholder:"N"`
}

// Run lists the replicas that have been declared bad or suspicious, with who declared them, when and why.
func (l *replicaListBadCmd) Run(ctx context.Context, s *cli.Streams) error {
	// The API identifies the state to list, such as bad or suspicious, by its first letter.
	query := client.DeclarationQuery{State: string(l.State[:1]), RSE: l.RSE, Details: true}
	if l.Younger > 0 {
		query.Since = time.Now().Add(-time.Duration(l.Younger))
	}
	return l.View(ctx, s, func(api *client.Client) error {
		return cli.PrintList(s, &l.Format, cli.AtMost(api.ListDeclarations(ctx, query), l.Limit),
			cli.Col("NAME", func(d *client.Declaration) string { return d.Scope + ":" + d.Name }),
			cli.Col("RSE", func(d *client.Declaration) string { return d.RSE }),
			cli.Col("STATE", func(d *client.Declaration) string { return d.State }),
			cli.Col("DECLARED", func(d *client.Declaration) string { return cli.Moment(&d.CreatedAt) }),
			cli.Col("BY", func(d *client.Declaration) string { return d.Account }),
			cli.Col("REASON", func(d *client.Declaration) string { return cli.TextOrEmpty(d.Reason) }),
		)
	})
}
