package health

import (
	"log/slog"

	"github.com/dapple-catalogue/dapple/internal/pinned"
)

// NewReserve is like NewReserveIn for the folder at a path, which it follows wherever that leads.
func NewReserve(dir string, log *slog.Logger) *Reserve {
	return NewReserveIn(pinned.Unchecked(dir), log)
}
