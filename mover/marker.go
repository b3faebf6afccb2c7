package mover

import (
	"context"
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/storage"
)

// checkMounted returns an error if a file that is missing may be on a disk that is not mounted: its first folder below
// the root of the RSE is missing too.
func (m *Mover) checkMounted(ctx context.Context, root, path string) error {
	path = strings.TrimLeft(path, "/")
	if top, _, below := strings.Cut(path, "/"); below {
		path = top + "/.dapple-probe"
	}
	probe, _, err := m.find([]string{root + path})
	if err == nil {
		err = m.confirm(ctx, probe, storage.ErrMissing)
	}
	if err != nil && !storage.IsRefused(err) { // a server may refuse to show a folder that exists
		return fmt.Errorf("the file is missing, but its disk may not be mounted: %w", err)
	}
	return nil
}
