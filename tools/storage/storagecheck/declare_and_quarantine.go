package storagecheck

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// actBatch is the maximum number of files that one request to the catalogue declares bad (files missing from the
// storage) or quarantines (files that the catalogue does not know).
const actBatch = 1000

// Limit is the maximum number of lost or dark (uncatalogued) files for which a check still takes action. It guards
// against a listing that is incomplete or belongs to another RSE. The zero value allows no file.
type Limit struct {
	files int64
	share float64 // the limit as a percentage of the RSE's replicas; 0 if the limit is a number of files
}

// UnmarshalText reads a number of files, or a share of the RSE such as 1%.
func (l *Limit) UnmarshalText(text []byte) (err error) {
	number, isShare := strings.CutSuffix(string(text), "%")
	*l = Limit{}
	if isShare {
		l.share, err = strconv.ParseFloat(number, 64)
	} else {
		l.files, err = strconv.ParseInt(number, 10, 64)
	}
	if err != nil || l.files < 0 || l.share < 0 || l.share > 100 || math.IsNaN(l.share) {
		return fmt.Errorf("%q is neither a number of files nor a share such as 1%%", text)
	}
	return nil
}

// ErrTooMany is returned, wrapped, by Limit.Check if the limit is exceeded.
var ErrTooMany = errors.New("too many files")

// Check returns ErrTooMany if files exceeds the limit for an RSE with the given number of replicas. A
// percentage is rounded up.
func (l Limit) Check(files, replicas int64) error {
	allowed := max(l.files, int64(math.Ceil(l.share/100*float64(replicas))))
	if files <= allowed {
		return nil
	}
	return fmt.Errorf("%w: %d, where the catalogue has %d replicas and the limit allows %d", ErrTooMany, files, replicas, allowed)
}

// DeclareLost declares bad the replicas in a list of lost files that a storage check (Run) wrote. The list may be
// hours old, so it first confirms with the storage that each file is still missing. known are sample paths from
// that run's listing: if none of them exists, the storage is unmounted or replaced. refused is called with the
// reason for each replica that is not declared: it may have reappeared, or been deleted or declared since.
func DeclareLost(
	ctx context.Context, c *client.Client, rse, reason string, lost io.Reader, exists storage.Exists, known Witnesses, refused func(string),
) (declared int64, err error) {
	asked := prover{exists: exists, healthCheck: func(ctx context.Context) error { return known.checkAnyExists(ctx, exists) }}
	err = inBatches(lost, func(lines []string) error {
		files, paths := make([]client.DIDName, len(lines)), make([]string, len(lines))
		for i, line := range lines {
			files[i], paths[i] = parseLost(line)
		}
		answers, err := asked.queryPaths(ctx, paths)
		if err != nil {
			return err
		}
		gone := files[:0]
		for i, file := range files {
			switch {
			case answers[i].err != nil:
				refused(fmt.Sprintf("%s:%s: %v", file.Scope, file.Name, answers[i].err))
			case answers[i].there:
				refused(fmt.Sprintf("%s:%s: the storage has it again", file.Scope, file.Name))
			default:
				gone = append(gone, file)
			}
		}
		if len(gone) == 0 {
			return nil
		}
		not, err := c.DeclareBadAt(ctx, rse, gone, reason)
		if err != nil {
			return err
		}
		for _, why := range not {
			refused(why)
		}
		declared += int64(len(gone) - len(not))
		return nil
	})
	return declared, err
}

// QuarantineDark quarantines dark files: files on the storage that the catalogue has no replica for. dark is the
// list of them that a storage check (Run) wrote. A file is quarantined only if the storage confirms that it exists
// under the listed name. refused is called with the reason for each other file. A failure of one file does not
// affect the others.
func QuarantineDark(ctx context.Context, c *client.Client, rse string, dark io.Reader, exists storage.Exists, refused func(path string, why error)) (quarantined int64, err error) {
	asked := prover{exists: exists, healthCheck: func(ctx context.Context) error { return checkMissing(ctx, exists) }}
	err = inBatches(dark, func(lines []string) error {
		paths := make([]string, len(lines))
		for i, line := range lines {
			paths[i] = pathOfLine(line)
		}
		answers, err := asked.queryPaths(ctx, paths)
		if err != nil {
			return err
		}
		there := paths[:0]
		for i, path := range paths {
			switch {
			case answers[i].err != nil:
				refused(path, answers[i].err)
			case !answers[i].there:
				refused(path, errNotThere)
			default:
				there = append(there, path)
			}
		}
		some, err := quarantinePaths(ctx, c, rse, there, refused)
		quarantined += some
		return err
	})
	return quarantined, err
}

// errNotThere is the reason for not quarantining a listed file that the storage does not have under that name.
var errNotThere = errors.New("the storage lists it, but does not have it by this name")

// quarantinePaths quarantines files and returns their number. If the catalogue refuses the request
// as invalid, it retries each half to isolate the bad path.
func quarantinePaths(ctx context.Context, c *client.Client, rse string, paths []string, refused func(string, error)) (int64, error) {
	if len(paths) == 0 {
		return 0, nil
	}
	err := c.Quarantine(ctx, rse, paths)
	switch {
	case err == nil:
		return int64(len(paths)), nil
	case !errors.Is(err, client.ErrInvalid):
		return 0, err
	case len(paths) == 1:
		refused(paths[0], err)
		return 0, nil
	}
	middle := len(paths) / 2
	first, err := quarantinePaths(ctx, c, rse, paths[:middle], refused)
	if err != nil {
		return first, err
	}
	rest, err := quarantinePaths(ctx, c, rse, paths[middle:], refused)
	return first + rest, err
}

// inBatches calls do with the lines of a list, in batches of actBatch.
func inBatches(from io.Reader, do func(lines []string) error) error {
	batch := make([]string, 0, actBatch)
	err := dump.EachLine("list", from, func(_ int, line []byte) error {
		if batch = append(batch, string(line)); len(batch) < actBatch {
			return nil
		}
		err := do(batch)
		batch = batch[:0]
		return err
	})
	if err == nil && len(batch) > 0 {
		err = do(batch)
	}
	return err
}
