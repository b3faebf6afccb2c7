package mover

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/storage"
)

// clockSlack is the apparent difference between two clocks that is tolerated because of rounding to seconds
// and request latency.
const clockSlack = 5 * time.Second

// checkDescription returns storage.ErrDamaged if a storage gives a file another size or checksum than the catalogue does.
func checkDescription(info storage.Info, want *client.DeletionJob) error {
	if uint64(info.Size) != want.Bytes {
		return fmt.Errorf("%w: it has %d bytes, the catalogue says %d", storage.ErrDamaged, info.Size, want.Bytes)
	}
	for _, sum := range [...][2]string{{info.Adler32, want.Adler32}, {info.MD5, want.MD5}} {
		if sum[0] != "" && sum[1] != "" && !strings.EqualFold(strings.TrimLeft(sum[0], "0"), strings.TrimLeft(sum[1], "0")) {
			return fmt.Errorf("%w: its checksum is %s, the catalogue says %s", storage.ErrDamaged, sum[0], sum[1])
		}
	}
	return nil
}

// modifiedSince reports whether a file may have been modified after the log time since, in microseconds. It allows
// for a storage whose clock is behind. It returns true if since is over an hour in the future, and false if since
// is 0, which means that the node has not sent a time.
func modifiedSince(info storage.Info, since int64) bool {
	if since == 0 || info.Modified.IsZero() {
		return false
	}
	now, modified := time.Now(), info.Modified
	if behind := now.Sub(info.Clock); !info.Clock.IsZero() && behind > clockSlack {
		modified = modified.Add(behind)
	}
	return modified.UnixMicro() > since || since > now.Add(time.Hour).UnixMicro()
}

// endOfSecond returns the end of the second for a time without a fraction, which a storage may have rounded down.
// It returns other times unchanged.
func endOfSecond(modified time.Time) time.Time {
	if !modified.IsZero() && modified.Nanosecond() == 0 {
		return modified.Add(time.Second)
	}
	return modified
}

// errOtherContent is the error for a file with bytes that another copy lacks.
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

// comparer is a writer that fails with errOtherContent unless its Reader has the same bytes. It calls moved after
// each write.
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
