package mover

import (
	"errors"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// errNoSource is the error for a copy job that has no readable source replica.
var errNoSource = errors.New("no RSE that can be read has the file")

// causeOf returns the client.Cause constant for a failed job. If several sources have failed, it prefers the cause
// that an operator can most easily fix.
func causeOf(err error) string {
	switch {
	case storage.IsFull(err):
		return client.CauseNoRoom
	case storage.IsRefused(err):
		return client.CauseRefused
	case errors.Is(err, errChanged), errors.Is(err, errCorrupt), errors.Is(err, storage.ErrDamaged):
		return client.CauseDamaged
	case errors.Is(err, errStalled):
		return client.CauseStalled
	case errors.Is(err, errNoSource), errors.Is(err, storage.ErrMissing):
		return client.CauseNoSource
	}
	return client.CauseOther
}
