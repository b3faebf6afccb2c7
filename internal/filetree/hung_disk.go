package filetree

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/dapple-catalogue/dapple/internal/watchdog"
)

// ErrNoAnswer is returned if a call on a disk hangs.
var ErrNoAnswer = errors.New("does not answer")

// askTimeout is the maximum time that Ask waits. A disk that has spun down needs some seconds.
const askTimeout = 15 * time.Second

// Ask runs question, a short file system call on path, and returns its result. It returns ErrNoAnswer if
// the call takes longer than askTimeout.
func Ask[T any](path string, question func() (T, error)) (T, error) {
	var answer T
	err := Guard(context.Background(), askTimeout, func(ctx context.Context) (err error) {
		defer watchdog.Busy(ctx, path)()
		answer, err = question()
		return err
	})
	if err != nil { // do not read answer: an abandoned call may still write it
		return *new(T), err
	}
	return answer, nil
}

// Guard runs work with a timeout for hung disk operations, and returns its error. work announces each file system
// call with watchdog.Busy. If such a call takes longer than limit, Guard returns ErrNoAnswer. The work may then
// still be running, and its context has ended.
func Guard(ctx context.Context, limit time.Duration, work func(context.Context) error) error {
	return watchdog.Guard(ctx, limit, work, func(path string, limit time.Duration) error {
		return fmt.Errorf("the disk of %s %w within %s: check its mount", Printable(path), ErrNoAnswer, limit)
	})
}

// Await runs call, a file system operation on path, and returns its result. If ctx comes from Guard, which times
// out hung disk operations, the call is subject to that timeout.
func Await[T any](ctx context.Context, path string, call func() (T, error)) (T, error) {
	defer watchdog.Busy(ctx, path)()
	return call()
}

// Guarded wraps a file so that each read and its Close are subject to the timeout for hung disk operations, if ctx
// comes from Guard.
func Guarded(ctx context.Context, path string, file io.ReadCloser) io.ReadCloser {
	return guardedFile{file, func() func() { return watchdog.Busy(ctx, path) }}
}

type guardedFile struct {
	file io.ReadCloser
	busy func() (done func())
}

func (f guardedFile) Read(b []byte) (int, error) {
	defer f.busy()()
	return f.file.Read(b)
}

func (f guardedFile) Close() error {
	defer f.busy()()
	return f.file.Close()
}
