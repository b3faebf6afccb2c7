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
	// askedAtOnce is the number of concurrent questions.
	askedAtOnce = 16
	// askTime is the timeout of a question.
	askTime = time.Minute
)

// prover asks a storage for files by name, because a listing may lack files that are there: dCache, for example,
// lists a folder as empty if it cannot read it.
type prover struct {
	exists storage.Exists
	// control returns why the storage cannot be believed, nil if it can.
	control func(ctx context.Context) error
	// broken is the error that control has returned. After that, the storage is not asked any more.
	broken error
}

// answer is the answer to a question. If err is set, it says nothing about the file.
type answer struct {
	there bool
	err   error
}

// ask asks for files. The answers count only if the control passes before and after them.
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

// has asks for a file. To most storage, a path with repeated slashes is the same as one without; either counts.
func (p *prover) has(ctx context.Context, path string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	there, err := p.exists(ctx, path)
	if clean := cleanPath(path); !there && err == nil && clean != path {
		there, err = p.exists(ctx, clean)
	}
	return there, err
}

// check finds out whether the storage can be believed.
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

// Witnesses are files that the storage has listed. A storage that has none of them by name is not mounted, or is
// another one: that it lacks other files proves nothing.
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
