package backup

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/klauspost/compress/zstd"
)

// keepAlive is the interval at which filler bytes are written to a backup while the digest of the
// state is pending. A proxy would close a connection that is silent for a minute.
const keepAlive = 10 * time.Second

// Write writes a backup of the bytes in state to w. It calls digest concurrently to compute the state's digest,
// and waits for that call before it returns. If writing fails, it cancels the context of digest.
func Write(ctx context.Context, w io.Writer, h Header, state io.Reader, digest func(context.Context) (string, error)) error {
	return writeWithKeepAlive(ctx, w, h, state, digest, keepAlive)
}

func writeWithKeepAlive(
	ctx context.Context, w io.Writer, h Header, state io.Reader, digest func(context.Context) (string, error), keepAlive time.Duration,
) error {
	var (
		trailer Trailer
		failed  error
	)
	digested := make(chan struct{})
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer close(digested)
		trailer.Digest, failed = digest(ctx)
	}()
	defer func() { cancel(); <-digested }()

	sum := sha256.New()
	out := io.MultiWriter(w, sum)
	first, err := appendHeader(nil, &h)
	if err != nil {
		return err
	}
	if _, err := out.Write(first); err != nil {
		return err
	}
	if err := writeZstdFrame(out, func(to io.Writer) error {
		n, err := io.Copy(to, contextReader{ctx, state})
		if err == nil && n != h.StateBytes {
			err = fmt.Errorf("the state has %d bytes and was announced with %d", n, h.StateBytes)
		}
		return err
	}); err != nil {
		return err
	}
	for waiting := true; waiting; {
		select {
		case <-digested:
			waiting = false
		case <-time.After(keepAlive):
			if _, err := out.Write(appendFrame(nil, nil)); err != nil {
				return err
			}
		}
	}
	if failed != nil {
		return fmt.Errorf("digest of the state: %w", failed)
	}
	text, err := json.Marshal(trailer)
	if err != nil {
		return err
	}
	if err := writeZstdFrame(out, func(to io.Writer) error {
		_, err := to.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(text))), text...))
		return err
	}); err != nil {
		return err
	}
	_, err = w.Write(appendFrame(nil, sum.Sum(nil)))
	return err
}

// writeZstdFrame writes one zstd frame. It uses one goroutine, to leave processors for the node's other work.
func writeZstdFrame(w io.Writer, content func(to io.Writer) error) error {
	encoder, err := zstd.NewWriter(w, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return err
	}
	if err := content(encoder); err != nil {
		return err // the output is discarded, so the encoder need not be closed
	}
	return encoder.Close()
}
