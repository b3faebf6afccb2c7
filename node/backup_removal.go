package node

import (
	"context"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/node/backup"
	"github.com/dapple-catalogue/dapple/node/backup/segment"
)

// removeOld removes this cluster's oldest scheduled backups beyond the number to keep, and the archived Raft log from
// before all remaining backups. It never removes the backup named made, which has just been verified, so a good backup
// always remains.
func (s *scheduledBackups) removeOld(ctx context.Context, cluster, made string) error {
	names, err := s.place.List(ctx)
	if err != nil {
		return err
	}

	all := backup.Of(cluster, names)
	scheduled := slices.DeleteFunc(slices.Clone(all), func(b backup.Named) bool { return b.Kind != backup.Scheduled })
	expired := slices.DeleteFunc(scheduled[:max(len(scheduled)-s.Keep, 0)], func(b backup.Named) bool { return b.Name == made })
	for _, b := range expired {
		if err := s.place.Delete(ctx, b.Name); err != nil {
			return fmt.Errorf("the backup was made, but an old one could not be removed: %w", err)
		}
		s.log.Info("an old backup was removed", "name", b.Name)
	}

	kept := slices.DeleteFunc(all, func(b backup.Named) bool { return slices.Contains(expired, b) })
	if len(kept) == 0 {
		return nil
	}
	return s.removeLogBefore(ctx, kept[0], segment.Of(cluster, names))
}

// removeLogBefore removes the parts of the archived log that the oldest backup does not need.
func (s *scheduledBackups) removeLogBefore(ctx context.Context, oldest backup.Named, parts []segment.Named) error {
	if oldest.Kind != backup.Scheduled && len(parts) > 0 {
		s.log.Info("the archived log is kept from a backup that the schedule does not remove", "name", oldest.Name)
	}

	for _, part := range parts {
		if part.Last > oldest.Index {
			continue
		}
		if err := s.place.Delete(ctx, part.Name); err != nil {
			return fmt.Errorf("the backup was made, but an old part of the log could not be removed: %w", err)
		}
	}
	return nil
}
