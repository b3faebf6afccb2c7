package storagecheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
	"uuid"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/internal/storage"
)

const (
	// askBatch is the number of files queried between two health checks of the storage.
	askBatch = 256
	// askConcurrency is the number of concurrent existence queries to the storage.
	askConcurrency = 16
	// askTimeout is the timeout of one existence query.
	askTimeout = time.Minute
)

// prover asks a storage for files by name, because a listing may lack files that are there: dCache, for example,
// lists a folder as empty if it cannot read it.
type prover struct {
	exists storage.Exists
	// healthCheck returns an error if the storage's responses cannot be trusted.
	healthCheck func(ctx context.Context) error
	// broken is the first error from checking that the storage's responses can be trusted. Once it is set, the
	// storage gets no more queries.
	broken error
}

// existence is the result of asking a storage whether one file exists. The field "there" is valid only if err is
// nil.
type existence struct {
	there bool
	err   error
}

// queryPaths asks the storage whether files exist. Unless the health check passes before and after
// the queries, every result is an error.
func (p *prover) queryPaths(ctx context.Context, paths []string) ([]existence, error) {
	answers := make([]existence, len(paths))
	p.checkHealth(ctx)
	if p.broken == nil {
		var questions errgroup.Group
		questions.SetLimit(askConcurrency)
		for i, path := range paths {
			questions.Go(func() error {
				answers[i].there, answers[i].err = p.queryPath(ctx, path)
				return nil
			})
		}
		_ = questions.Wait()
		p.checkHealth(ctx)
	}
	for i := range answers {
		if p.broken != nil {
			answers[i] = existence{err: p.broken}
		}
	}
	return answers, ctx.Err()
}

// queryPath reports whether a file exists on the storage. If a path with repeated slashes is
// missing, it also tries the cleaned path.
func (p *prover) queryPath(ctx context.Context, path string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	there, err := p.exists(ctx, path)
	if clean := cleanPath(path); !there && err == nil && clean != path {
		there, err = p.exists(ctx, clean)
	}
	return there, err
}

// checkHealth checks that the storage's responses can be trusted. It stores a failure in p.broken, which stops
// further queries to the storage.
func (p *prover) checkHealth(ctx context.Context) {
	if p.broken != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	if err := p.healthCheck(ctx); err != nil {
		p.broken = fmt.Errorf("the storage cannot be asked for files by name: %w", err)
	}
}

// Witnesses are paths sampled from a storage's listing, used as a health check. If none of them exists,
// the storage is unmounted or is a different one, so a missing file there is no proof of loss.
type Witnesses []string

// add keeps a sample of the paths in a storage's listing: the first, the second, the fourth, the eighth and so on.
// number is the position of path in the listing.
func (w *Witnesses) add(path string, number int64) {
	if number&(number-1) == 0 {
		*w = append(*w, path)
	}
}

// checkAnyExists returns an error unless the storage still has at least one of the paths in w, which were sampled
// from its listing. One is enough, because the others may have been deleted since.
func (w Witnesses) checkAnyExists(ctx context.Context, exists storage.Exists) (err error) {
	for _, path := range slices.Backward(w) {
		there, failed := exists(ctx, path)
		if there && failed == nil {
			return nil
		}
		err = cmp.Or(err, failed)
	}
	if err == nil && len(w) == 0 {
		err = errors.New("it has listed nothing by which to see that it is there")
	}
	if err == nil {
		err = fmt.Errorf("it has none of %d files that it has listed, such as %q", len(w), w[0])
	}
	return err
}

// checkMissing returns an error unless the storage says that a file with a random name is missing. It detects a
// storage that claims to have every file.
func checkMissing(ctx context.Context, exists storage.Exists) error {
	there, err := exists(ctx, "dapple-check-"+uuid.NewV4().String())
	if there && err == nil {
		err = errors.New("it says of every name that there is such a file")
	}
	return err
}
