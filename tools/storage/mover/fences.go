package mover

import (
	"context"
	"fmt"
	"path"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

// learnFences asks for the folders of confined accounts. Call it after the catalogue has named files, and before using
// them: the response then includes the accounts of these files, however new they are.
func (w *worker) learnFences(ctx context.Context) error {
	if len(w.cfg.Folders) == 0 {
		return nil
	}
	all, err := w.cfg.Client.MarkedStorages(ctx)
	if err != nil {
		return fmt.Errorf("list the folders of confined accounts: %w", err)
	}
	w.addFences(all)
	return nil
}

func (w *worker) addFences(all []client.MarkedStorage) {
	for _, s := range all {
		for _, pfn := range s.PFNs {
			if root := marker.LocalPath(pfn); root != "" {
				for _, folder := range s.ConfinedFolders {
					w.replicas.Fence(path.Join(root, folder))
				}
			}
		}
	}
}

// withFences makes a queue learn the fences after each lease. If that fails, the queue returns the jobs undone.
func (w *worker) withFences(lease leaseJobs) leaseJobs {
	return func(ctx context.Context, limit int, except []string) ([]task, bool, error) {
		tasks, more, err := lease(ctx, limit, except)
		if err == nil && len(tasks) > 0 {
			err = w.learnFences(ctx)
		}
		if err != nil {
			for i := range tasks {
				tasks[i].do = nil
			}
		}
		return tasks, more, err
	}
}
