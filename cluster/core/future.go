package core

import (
	"context"
	"reflect"

	"github.com/hashicorp/raft"
)

// watchFuture returns a channel that delivers the error of a future. A caller that gives up must call abandon.
//
// Raft never completes a future that is in one of its queues at shutdown, so Error would block forever. Error also returns
// when the future's ShutdownCh closes. That field is exported but its type is not, so only reflection can set it.
func watchFuture(f raft.Future) (done <-chan error, abandon func()) {
	result, abandoned := make(chan error, 1), make(chan struct{})
	if v := reflect.Indirect(reflect.ValueOf(f)); v.Kind() == reflect.Struct {
		if field := v.FieldByName("ShutdownCh"); field.CanSet() { // a future that has failed at once has none
			field.Set(reflect.ValueOf(abandoned))
		}
	}
	go func() { result <- f.Error() }()
	return result, func() { close(abandoned) }
}

// awaitFuture waits for a future and returns its error, or the error of ctx if that ends first.
func awaitFuture(ctx context.Context, f raft.Future) error {
	done, abandon := watchFuture(f)
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		abandon()
		return ctx.Err()
	}
}
