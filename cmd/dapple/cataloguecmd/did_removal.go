package cataloguecmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/units"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

type didDetachCmd struct {
	cli.Caller `embed:""`
	DID        cli.DIDName   `arg:"" name:"scope:name" help:"The dataset or container."`
	Children   []cli.DIDName `arg:"" name:"child" help:"DIDs to detach, as SCOPE:NAME."`
}

// Run detaches the DIDs from the collection, atomically.
func (d *didDetachCmd) Run(ctx context.Context, s *cli.Streams) error {
	return d.Do(ctx, s, func(api *client.Client) error {
		removal.Host{API: api, Err: s.Err}.WarnOfLeaving(ctx, []client.DIDName{client.DIDName(d.DID)}, cli.ClientNames(d.Children))
		return s.ConfirmSuccess(api.Detach(ctx, client.DIDName(d.DID), cli.ClientNames(d.Children)), "detached %s from %s", cli.DescribeDIDs(d.Children), d.DID)
	})
}

type didDeleteCmd struct {
	cli.Caller `embed:""`
	After      cli.Duration  `env:"-" help:"Delete datasets and containers after this time instead of now." placeholder:"7d"`
	Yes        bool          `env:"-" help:"Do not ask on a terminal if a dataset or container keeps the last copies of files."`
	DIDs       []cli.DIDName `arg:"" name:"scope:name" help:"The files, datasets and containers."`
}

// Run deletes the DIDs deliberately. It deletes a collection, or a lost file without replicas, by giving it a lifetime.
// It removes other files directly, because expiry would only detach them from their datasets.
func (d *didDeleteCmd) Run(ctx context.Context, s *cli.Streams) error {
	return d.Do(ctx, s, func(api *client.Client) error {
		host := removal.Host{API: api, Err: s.Err}
		files, ending, err := d.sortDIDs(ctx, host)
		if err != nil {
			return err
		}

		if err := d.confirmLastCopies(ctx, s, host, cli.ClientNames(ending)); err != nil {
			return err
		}
		if err := deleteFiles(ctx, s, host, files); err != nil {
			return err
		}
		return d.deleteCollections(ctx, s, host, ending)
	})
}

// sortDIDs returns the files that the command removes directly, and the DIDs that it gives a lifetime, each once.
func (d *didDeleteCmd) sortDIDs(ctx context.Context, host removal.Host) (files, ending []cli.DIDName, _ error) {
	for _, name := range d.DIDs {
		found, err := host.API.GetDID(ctx, client.DIDName(name))
		if err == nil {
			err = checkUnlocked(ctx, host, name)
		}
		gone := false
		if err == nil && found.Type == "FILE" {
			gone, err = isGone(ctx, host.API, client.DIDName(name))
		}

		switch {
		case err != nil:
			return nil, nil, err
		case slices.Contains(files, name), slices.Contains(ending, name):
		case found.Type != "FILE", gone:
			ending = append(ending, name)
		case d.After > 0:
			return nil, nil, cli.UsageError("%s is a file, and --after is for datasets and containers", name)
		default:
			files = append(files, name)
		}
	}
	return files, ending, nil
}

func (d *didDeleteCmd) deleteCollections(ctx context.Context, s *cli.Streams, host removal.Host, ending []cli.DIDName) error {
	if len(ending) == 0 {
		return nil
	}

	for some := range slices.Chunk(ending, removal.Batch) {
		if err := host.API.DeleteCollections(ctx, cli.ClientNames(some), time.Duration(d.After)); err != nil {
			return fmt.Errorf("%s: %w", cli.DescribeDIDs(some), cli.ExplainError(err))
		}
	}

	switch {
	case d.After > 0:
		return s.ConfirmSuccess(nil, "%s will be deleted after %s", cli.DescribeDIDs(ending), time.Duration(d.After))
	case host.May(ctx, "resurrect"):
		return s.ConfirmSuccess(nil, "deleted %s; dapple did restore brings datasets and containers back", cli.DescribeDIDs(ending))
	default:
		return s.ConfirmSuccess(nil, "deleted %s; an administrator can bring datasets and containers back", cli.DescribeDIDs(ending))
	}
}

// confirmLastCopies says what becomes of the collections' files, and asks on a terminal if last copies are given up. A
// script has asked for the deletion, so it gets only the warning.
func (d *didDeleteCmd) confirmLastCopies(ctx context.Context, s *cli.Streams, host removal.Host, collections []client.DIDName) error {
	givesUp := host.ExplainDeletion(ctx, collections)
	if !givesUp || d.Yes || !cli.IsTerminal(s.Err) {
		return nil
	}

	answer, err := cli.Ask(ctx, s, "Give up these files? Type yes: ")
	agreed := err == nil && answer == "yes"
	if !agreed {
		return errors.New("nothing was deleted: to keep the files, first attach them to another dataset that has a rule; to delete without the question, add --yes")
	}
	return nil
}

func deleteFiles(ctx context.Context, s *cli.Streams, host removal.Host, files []cli.DIDName) error {
	if len(files) == 0 {
		return nil
	}
	plan, err := host.Prepare(ctx, cli.ClientNames(files))
	if err != nil {
		return err
	}
	plan.WarnOfLastCopies(ctx)
	left, err := plan.Delete(ctx)
	if len(left) > 0 {
		fmt.Fprintln(s.Err, "a name stays in use until a mover has moved its copies to the trash, at", strings.Join(left, ", "))
	}
	return s.ConfirmSuccess(err, "deleted %s; originals in catalogued folders stay, and dapple trash restore and then dapple did attach undo the deletion", cli.DescribeDIDs(files))
}

// isGone reports whether a file is lost and has no replica in any state.
func isGone(ctx context.Context, api *client.Client, file client.DIDName) (bool, error) {
	meta, err := api.Metadata(ctx, file)
	if err != nil {
		return false, err
	}
	if meta["availability"] != "LOST" {
		return false, nil
	}

	for listed, err := range api.ListReplicas(ctx, client.ReplicaQuery{DIDs: []client.DIDName{file}, AllStates: true, IgnoreAvailability: true}) {
		if err != nil {
			return false, err
		}
		if len(listed.States) > 0 {
			return false, nil
		}
	}
	return true, nil
}

// checkUnlocked refuses to delete a DID that has a locked rule. The nodes would accept the request, and delete
// the DID as soon as the rule is unlocked.
func checkUnlocked(ctx context.Context, host removal.Host, name cli.DIDName) error {
	for r, err := range host.API.RulesOf(ctx, client.DIDName(name)) {
		if err != nil {
			return err
		}
		if r.Locked {
			return cli.WithCode(cli.ExitConflict, fmt.Errorf("nothing was deleted, because %s has a locked rule. %s", name, host.AdviseUnlock(ctx, &r)))
		}
	}
	return nil
}

// convertAndConfirmLifetime converts values["lifetime"], if it is set, to seconds. It prints what
// will happen and when, and asks for confirmation.
func (m *didMetaCmd) convertAndConfirmLifetime(ctx context.Context, s *cli.Streams, api *client.Client, values map[string]any) error {
	if values["lifetime"] == nil {
		return nil
	}
	seconds, err := units.ParseLifetime(valueText(values["lifetime"]))
	if err != nil {
		return fmt.Errorf("the key lifetime makes a DID expire, so give a measured value another name, such as my_lifetime: %w", err)
	}
	values["lifetime"] = seconds
	host := removal.Host{API: api, Err: s.Err}
	found, err := host.API.GetDID(ctx, client.DIDName(m.DID))
	if err != nil {
		return err
	}
	if found.Type == "FILE" {
		s.PrintWarnings([]string{fmt.Sprintf("the file %s expires %s: %s", m.DID, units.FormatExpiry(seconds), cli.FileExpiryEffect)})
	} else {
		s.PrintWarnings([]string{fmt.Sprintf("the %s %s will be deleted %s: its rules are removed, and no longer keep its files",
			strings.ToLower(found.Type), m.DID, units.FormatExpiry(seconds))})
		collection := []client.DIDName{client.DIDName(m.DID)}
		host.WarnOfLeaving(ctx, collection, collection)
	}
	if m.Yes {
		return nil
	}
	return cli.ConfirmLifetime(ctx, s)
}
