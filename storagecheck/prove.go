package storagecheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/storage"
)

const (
	// askedTogether is the number of files queried between two checks of the storage itself.
	askedTogether = 256
	// askedAtOnce is the number of concurrent existence queries to the storage.
	askedAtOnce = 16
	// askTime is the timeout of one existence query.
	askTime = time.Minute
)

// prover asks a storage for files by name, because a listing may lack files that are there: dCache, for example,
// lists a folder as empty if it cannot read it.
type prover struct {
	exists storage.Exists
	// control is a health check of the storage. It returns an error if the storage's responses cannot be
	// trusted.
	control func(ctx context.Context) error
	// broken is the error that control has returned. After that, the storage is not asked any more.
	broken error
}

// answer is the result of one existence query. If err is set, there is meaningless.
type answer struct {
	there bool
	err   error
}

// ask queries the storage for the existence of files. The results are valid only if the control check
// passes before and after the queries.
func (p *prover) ask(ctx context.Context, paths []string) ([]answer, error) {
	answers := make([]answer, len(paths))
	p.check(ctx)
	if p.broken == nil {
		var questions errgroup.Group
		questions.SetLimit(askedAtOnce)
		for i, path := range paths {
			questions.Go(func() error {
				answers[i].there, answers[i].err = p.has(ctx, path)
				return nil
			})
		}
		_ = questions.Wait()
		p.check(ctx)
	}
	for i := range answers {
		if p.broken != nil {
			answers[i] = answer{err: p.broken}
		}
	}
	return answers, ctx.Err()
}

// has reports whether a file exists on the storage. If a path with repeated slashes is missing, it also
// tries the cleaned path.
func (p *prover) has(ctx context.Context, path string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	there, err := p.exists(ctx, path)
	if clean := cleanPath(path); !there && err == nil && clean != path {
		there, err = p.exists(ctx, clean)
	}
	return there, err
}

// check runs the control check and stores a failure in p.broken.
func (p *prover) check(ctx context.Context) {
	if p.broken != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	if err := p.control(ctx); err != nil {
		p.broken = fmt.Errorf("the storage cannot be asked for files by name: %w", err)
	}
}

// Witnesses are paths sampled from a storage's listing, used as a health check. If none of them exists,
// the storage is unmounted or is a different one, so a missing file there is no proof of loss.
type Witnesses []string

// add remembers some of the listed files: the first, the second, the fourth and so on.
func (w *Witnesses) add(path string, number int64) {
	if number&(number-1) == 0 {
		*w = append(*w, path)
	}
}

// check returns an error unless one of the witnesses is there. Some may have been deleted since they were listed.
func (w Witnesses) check(ctx context.Context, exists storage.Exists) (err error) {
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

// checkMissing returns an error unless the storage says that a file with a random name is missing.
func checkMissing(ctx context.Context, exists storage.Exists) error {
	there, err := exists(ctx, "dapple-check-"+uuid.NewString())
	if there && err == nil {
		err = errors.New("it says of every name that there is such a file")
	}
	return err
}
