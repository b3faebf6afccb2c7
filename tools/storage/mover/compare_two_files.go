package mover

import (
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/dapple-catalogue/dapple/internal/storage"
)

// errOtherContent is returned by a comparison of two files if the first is neither equal to the second nor a prefix
// of it.
var errOtherContent = errors.New("it is another file")

// checkContained returns nil if the content of part equals that of whole, or is a prefix of it. Deleting part then
// loses no content.
func (w *worker) checkContained(ctx context.Context, part, whole storage.Replica) error {
	ctx, moved, stop := w.cancelWhenStalled(ctx)
	defer stop()
	return w.awaitWork(ctx, func() error {
		one, err := part.Open(ctx, true)
		if err != nil {
			return err
		}
		defer one.Close()
		other, err := whole.Open(ctx, true)
		if err != nil {
			return err
		}
		defer other.Close()
		_, err = io.Copy(&comparer{other, moved}, one)
		return err
	}, part, whole)
}

// comparer is a writer that compares the bytes written to it with those from its Reader, and fails with
// errOtherContent if they differ. After each write, it calls moved to report progress.
type comparer struct {
	io.Reader
	moved func() error
}

func (c *comparer) Write(b []byte) (int, error) {
	other := make([]byte, len(b))
	_, err := io.ReadFull(c.Reader, other)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || err == nil && !bytes.Equal(b, other) {
		err = errOtherContent
	}
	if err != nil {
		return 0, err
	}
	return len(b), c.moved()
}
