package storagecheck

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
)

// Files is a set of file DIDs, identified by scope and name.
type Files map[client.DIDName]struct{}

// UndoLost undoes a mistaken DeclareLost: it makes the replicas in a list of lost files, as Run
// writes it, available again. It returns the files that now have an available replica at the RSE.
// refused is called with the reason for each other file: a mover may have deleted its replica.
func UndoLost(ctx context.Context, c *client.Client, rse string, lost io.Reader, refused func(string)) (Files, error) {
	back := Files{}
	err := inBatches(lost, func(lines []string) error {
		lines = slices.DeleteFunc(lines, func(line string) bool { return strings.TrimSpace(line) == "" })
		if len(lines) == 0 {
			return nil
		}

		names := make([]client.DIDName, len(lines))
		for i, line := range lines {
			scope, rest, _ := strings.Cut(line, "\t")
			name, _, _ := strings.Cut(rest, "\t")
			names[i] = client.DIDName{Scope: scope, Name: name}
		}
		return undoBatch(ctx, c, rse, names, back, refused)
	})
	return back, err
}

// undoAttempts is the maximum number of attempts to make a batch of replicas that were wrongly declared lost
// available again. An attempt fails if a mover changes one of them concurrently.
const undoAttempts = 20

// undoBatch makes a batch of replicas available again. It reads their versions and updates them
// conditionally, retrying on a conflict.
func undoBatch(ctx context.Context, c *client.Client, rse string, names []client.DIDName, back Files, refused func(string)) error {
	for attempt := 1; ; attempt++ {
		found, err := replicasAt(ctx, c, rse, names)
		if err != nil {
			return err
		}
		var good []client.NewState
		var not []string
		for _, name := range names {
			file := found[name]
			switch state := file.States[rse]; state {
			case "":
				not = append(not, fmt.Sprintf("%s:%s: the replica has been deleted", name.Scope, name.Name))
			case command.StateBeingDeleted.String():
				not = append(not, fmt.Sprintf("%s:%s: a mover is deleting the replica", name.Scope, name.Name))
			default:
				good = append(good, client.NewState{Scope: name.Scope, Name: name.Name, State: string(command.StateAvailable), IfVersion: file.Versions[rse]})
			}
		}
		if len(good) > 0 {
			err = c.UpdateStates(ctx, rse, good)
		}
		if attempt < undoAttempts && (errors.Is(err, client.ErrVersion) || errors.Is(err, client.ErrNotFound)) {
			continue
		}
		if err != nil {
			return err
		}
		for _, file := range good {
			back[client.DIDName{Scope: file.Scope, Name: file.Name}] = struct{}{}
		}
		for _, why := range not {
			refused(why)
		}
		return nil
	}
}

// replicasAt returns the replicas of files at an RSE in any state. Unknown files are left out.
func replicasAt(ctx context.Context, c *client.Client, rse string, names []client.DIDName) (map[client.DIDName]client.Replicas, error) {
	found := make(map[client.DIDName]client.Replicas, len(names))
	query := client.ReplicaQuery{DIDs: names, RSEs: rse, AllStates: true, Versions: true, IgnoreAvailability: true, OnlyOwn: true}
	for file, err := range c.ListReplicas(ctx, query) {
		if errors.Is(err, client.ErrNotFound) { // none of the files is known any more
			break
		}
		if err != nil {
			return nil, err
		}
		found[client.DIDName{Scope: file.Scope, Name: file.Name}] = file
	}
	return found, nil
}

// AttachAgain attaches files to the datasets that they used to be in, including closed ones. It reads those
// datasets from an earlier dump of the catalogue's files, the parameter from. refused is called with the reason for
// each file that cannot be attached, for example because the dataset is deleted.
func AttachAgain(ctx context.Context, c *client.Client, files Files, from io.Reader, refused func(string)) (attached int64, err error) {
	var batch []client.Attachment
	flush := func() error {
		some, err := attachAgain(ctx, c, batch, refused)
		attached, batch = attached+some, batch[:0]
		return err
	}
	err = eachFilledLine("dump", from, func(line []byte) error {
		var file struct {
			client.DIDName
			Datasets []client.DIDName `json:"datasets"`
		}
		if err := json.Unmarshal(line, &file); err != nil {
			return fmt.Errorf("the line is not of a dump of files: %w", err)
		}
		if _, wanted := files[file.DIDName]; !wanted {
			return nil
		}
		for _, dataset := range file.Datasets {
			batch = append(batch, client.Attachment{Scope: dataset.Scope, Name: dataset.Name, Children: []client.DIDName{file.DIDName}})
		}
		if len(batch) < actBatch {
			return nil
		}
		return flush()
	})
	if err == nil {
		err = flush()
	}
	return attached, err
}

// attachAgain attaches each file to its dataset. If the catalogue refuses the request, it retries
// each half to isolate the file at fault.
func attachAgain(ctx context.Context, c *client.Client, batch []client.Attachment, refused func(string)) (int64, error) {
	if len(batch) == 0 {
		return 0, nil
	}
	err := c.AttachAgain(ctx, batch)
	var answer *client.Error
	switch {
	case err == nil:
		return int64(len(batch)), nil
	case !errors.As(err, &answer) || answer.Status >= 500 && answer.Class != "UnsupportedOperation" || errors.Is(err, client.ErrUnauthenticated):
		return 0, err
	case len(batch) == 1:
		refused(fmt.Sprintf("%s:%s in %s:%s: %v", batch[0].Children[0].Scope, batch[0].Children[0].Name, batch[0].Scope, batch[0].Name, err))
		return 0, nil
	}
	middle := len(batch) / 2
	first, err := attachAgain(ctx, c, batch[:middle], refused)
	if err != nil {
		return first, err
	}
	rest, err := attachAgain(ctx, c, batch[middle:], refused)
	return first + rest, err
}
