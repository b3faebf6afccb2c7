//go:build !linux

package main

import (
	"context"
	"errors"
	"time"
)

func withSlowLink(context.Context, time.Duration, func() error) error {
	return errors.New("--round-trip needs Linux")
}
