//go:build !linux

package main

import (
	"context"
	"errors"
	"time"
)

func asRouter(context.Context, time.Duration, func() error) error {
	return errors.New("network namespaces need Linux")
}
