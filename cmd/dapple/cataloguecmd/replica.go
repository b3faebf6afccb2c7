package cataloguecmd

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"maps"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

type replicaListCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	RSE        string        `name:"rse" env:"-" help:"Only replicas at the RSEs of this expression." placeholder:"EXPRESSION"`
	AllStates  bool          `env:"-" help:"List replicas in all states, not only available ones."`
	Limit      int           `env:"-" help:"Maximum number of files." placeholder:"N"`
	DIDs       []cli.DIDName `arg:"" name:"scope:name" help:"Files, datasets or containers."`
}

// replicaRow is one replica in a table for people.
type replicaRow struct{ name, rse, state, pfn string }

// Run prints one table row per replica or, with --json or --output, one item per file.
func (l *replicaListCmd) Run(ctx context.Context, s *cli.Streams) error {
	return l.View(ctx, s, func(api *client.Client) error {
		unknown := checkAllExist(ctx, api, l.DIDs)
		files := cli.AtMost(cli.ExplainExpressionErrors(api.ListReplicas(ctx, client.ReplicaQuery{DIDs: cli.ClientNames(l.DIDs), RSEs: l.RSE, AllStates: l.AllStates}), l.RSE), l.Limit)
		if l.JSON || l.Output != "" {
			return cmp.Or(cli.PrintList(s, &l.Format, files), unknown)
		}
		err := cli.PrintList(s, &l.Format, replicaRows(files),
			cli.Col("NAME", func(r *replicaRow) string { return r.name }),
			cli.Col("RSE", func(r *replicaRow) string { return r.rse }),
			cli.Col("STATE", func(r *replicaRow) string { return r.state }),
			cli.Col("PFN", func(r *replicaRow) string { return r.pfn }),
		)
		return cmp.Or(err, unknown)
	})
}

// replicaRows yields the replicas of each file by RSE, with the first PFN of each.
func replicaRows(files iter.Seq2[client.Replicas, error]) iter.Seq2[replicaRow, error] {
	return func(yield func(replicaRow, error) bool) {
		for file, err := range files {
			if err != nil {
				yield(replicaRow{}, err)
				return
			}
			for _, rse := range slices.Sorted(maps.Keys(file.States)) {
				row := replicaRow{name: file.Scope + ":" + file.Name, rse: rse, state: file.States[rse]}
				if pfns := file.RSEs[rse]; len(pfns) > 0 {
					row.pfn = pfns[0]
				}
				if !yield(row, nil) {
					return
				}
			}
		}
	}
}

type replicaAddCmd struct {
	cli.Caller `embed:""`
	Adler32    string       `name:"adler32" env:"-" help:"Checksum of the file, as 8 hexadecimal digits." placeholder:"SUM"`
	MD5        string       `name:"md5" env:"-" help:"Checksum of the file, as 32 hexadecimal digits." placeholder:"SUM"`
	SHA256     string       `name:"sha256" env:"-" help:"Checksum of the file, as 64 hexadecimal digits." placeholder:"SUM"`
	PFN        string       `name:"pfn" env:"-" help:"URL of the file. It is required at a non-deterministic RSE." placeholder:"URL"`
	RSE        string       `arg:"" name:"rse" help:"RSE that has the file." predictor:"rse"`
	DID        cli.DIDName  `arg:"" name:"scope:name" help:"Name of the file."`
	Size       cli.ByteSize `arg:"" name:"bytes" help:"Size of the file in bytes."`
}

// Run registers the file.
func (a *replicaAddCmd) Run(ctx context.Context, s *cli.Streams) error {
	return a.Do(ctx, s, func(api *client.Client) error {
		err := api.AddReplicas(ctx, a.RSE, []client.NewFile{{
			Scope: a.DID.Scope, Name: a.DID.Name, Bytes: uint64(a.Size), Adler32: a.Adler32, MD5: a.MD5, SHA256: a.SHA256, PFN: a.PFN,
		}})
		if answered, ok := errors.AsType[*client.Error](err); a.PFN == "" && ok && answered.Class == "UnsupportedOperation" {
			return cli.Reword(err, a.RSE+" is not deterministic: say where the file is with --pfn URL")
		}
		return s.ConfirmSuccess(err, "registered %s at %s", a.DID, a.RSE)
	})
}

type replicaStateCmd struct {
	cli.Caller `embed:""`
	RSE        string      `arg:"" name:"rse" help:"RSE of the replica." predictor:"rse"`
	DID        cli.DIDName `arg:"" name:"scope:name" help:"The file."`
	State      cli.Upper   `arg:"" enum:"AVAILABLE,UNAVAILABLE,COPYING,BEING_DELETED,BAD,TEMPORARY_UNAVAILABLE" help:"AVAILABLE, UNAVAILABLE, COPYING, BEING_DELETED, BAD or TEMPORARY_UNAVAILABLE."`
}

// stateLetters maps replica states to the letters that the API accepts.
var stateLetters = map[string]string{
	"AVAILABLE": "A", "UNAVAILABLE": "U", "COPYING": "C", "BEING_DELETED": "B", "BAD": "D", "TEMPORARY_UNAVAILABLE": "T",
}

// Run sets the replica's state.
func (c *replicaStateCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.Do(ctx, s, func(api *client.Client) error {
		err := api.UpdateStates(ctx, c.RSE, []client.NewState{{Scope: c.DID.Scope, Name: c.DID.Name, State: stateLetters[string(c.State)]}})
		return s.ConfirmSuccess(err, "%s at %s is %s", c.DID, c.RSE, c.State)
	})
}

type replicaDeleteCmd struct {
	cli.Caller `embed:""`
	KeepCopies uint          `env:"-" help:"Delete nothing unless each file keeps this many good copies." placeholder:"N"`
	RSE        string        `arg:"" name:"rse" help:"RSE of the replicas." predictor:"rse"`
	DIDs       []cli.DIDName `arg:"" name:"scope:name" help:"The files."`
}

// Run deletes the replicas from the catalogue, atomically.
func (d *replicaDeleteCmd) Run(ctx context.Context, s *cli.Streams) error {
	return d.Do(ctx, s, func(api *client.Client) error {
		files := make([]client.Versioned, len(d.DIDs))
		for i, name := range d.DIDs {
			files[i] = client.Versioned{Scope: name.Scope, Name: name.Name}
		}
		err := d.adviseDetaching(ctx, api, api.DeleteReplicasKeeping(ctx, d.RSE, files, d.KeepCopies))
		return s.ConfirmSuccess(err, "deleted %s at %s from the catalogue", cli.DescribeDIDs(d.DIDs), d.RSE)
	})
}
