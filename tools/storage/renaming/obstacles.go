package renaming

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// detour is the way out if a stored file of the old name is in the way of the new name's copy.
const detour = "rename it on the disk to a quite different name, and run dapple add and a mover. For each of the two earlier names, " +
	"run dapple did rename to that name, and a mover. You can then rename it to the name that you want"

// storages finds out whether the two names of a file lead to one stored file.
type storages struct {
	stored *storage.Replicas
	// usable removes the PFNs that the command may not use.
	usable func(rse string, pfns []string) []string
	// probed caches the result of probeFolders, by the old and the new folder.
	probed map[[2]string]bool
}

// findObstacles blocks each file whose old copy lies where the new name has its copy, or would get it. Deleting the old
// name would move that copy to the trash.
func (p *Plan) findObstacles(ctx context.Context) error {
	stored, err := storage.OpenReplicas(p.after.Folders, p.host.Web)
	if err != nil {
		return err
	}
	defer stored.Close()
	access := mover.Config{Client: p.host.API, Hosts: p.host.Hosts, Web: p.host.Web, Logger: slog.New(slog.DiscardHandler)}
	usable, err := access.UsablePFNs(ctx)
	if err != nil {
		return err
	}
	s := storages{stored, usable, map[[2]string]bool{}}
	for _, f := range p.With(Renamed) {
		for _, rse := range slices.Sorted(maps.Keys(f.before.States)) {
			if !p.before.IsInPlace(rse) && s.mayShareFile(ctx, f, rse) {
				f.stay(Blocked, "%s may take %s for the same stored file, as if it ignores case or follows a link: %s", rse, Text(f.New), detour)
			}
		}
	}
	return ctx.Err()
}

// mayShareFile reports whether both names of a file may lead to one stored file at an RSE. If the names differ only in
// their spelling, it needs evidence that they do not.
func (s *storages) mayShareFile(ctx context.Context, f *File, rse string) bool {
	olds, news := f.before.RSEs[rse], f.after.RSEs[rse]
	if len(olds) == 0 || len(news) == 0 {
		return false
	}
	if differsInSpelling(olds[0], news[0]) {
		return !s.tellsApart(ctx, s.usable(rse, olds), s.usable(rse, news))
	}
	if f.after.States[rse] != "AVAILABLE" || path.Base(olds[0]) != path.Base(news[0]) {
		return false
	}
	folders := [2]string{path.Dir(olds[0]), path.Dir(news[0])}
	if _, known := s.probed[folders]; !known {
		s.probed[folders] = s.probeFolders(ctx, s.usable(rse, olds), s.usable(rse, news))
	}
	return s.probed[folders]
}

func differsInSpelling(one, other string) bool {
	return strings.EqualFold(norm.NFC.String(one), norm.NFC.String(other))
}

// tellsApart reports whether a storage has shown that two spellings of a path are two files. A server does so by
// lacking a third spelling. No such question shows whether it tells two Unicode forms of a letter apart.
func (s *storages) tellsApart(ctx context.Context, olds, news []string) bool {
	if len(olds) == 0 || len(news) == 0 {
		return false
	}
	renamed, err := s.stored.Find(news)
	if err != nil {
		return false
	}
	if marker.LocalPath(news[0]) != "" {
		return storage.CheckSpelling(renamed) == nil && !isSameLocalFile(olds[0], news[0])
	}
	if !strings.EqualFold(olds[0], news[0]) {
		return false
	}
	third, err := s.stored.Find([]string{respell(olds[0], news[0])})
	if err != nil {
		return false
	}
	_, err = third.(storage.Stored).Stat(ctx)
	return errors.Is(err, storage.ErrMissing)
}

func isSameLocalFile(one, other string) bool {
	a, noA := os.Stat(marker.LocalPath(one))
	b, noB := os.Stat(marker.LocalPath(other))
	return noA == nil && noB == nil && os.SameFile(a, b)
}

// respell returns pfn with the case of one letter changed, as near to its end as the result differs from other.
func respell(pfn, other string) string {
	letters := []rune(pfn)
	for i, letter := range slices.Backward(letters) {
		if letters[i] = unicode.ToUpper(letter); letters[i] == letter {
			letters[i] = unicode.ToLower(letter)
		}
		if letters[i] != letter && string(letters) != other {
			break
		}
		letters[i] = letter
	}
	return string(letters)
}

// probeFolders reports whether two copies with one base name are in the same folder under two addresses. It leaves
// a storage that is out of reach to the read of the copy, which then fails.
func (s *storages) probeFolders(ctx context.Context, olds, news []string) bool {
	old, noOld := s.stored.Find(olds)
	renamed, noNew := s.stored.Find(news)
	if noOld != nil || noNew != nil {
		return false
	}
	if marker.LocalPath(news[0]) != "" {
		return storage.CheckLinked(renamed, []storage.Replica{old}) != nil
	}
	return errors.Is(storage.ProbeShared(ctx, renamed, []storage.Replica{old}), storage.ErrShared)
}

// mayBeInTheWay reports whether the old name's copy at an RSE may keep a mover from writing the new one, because one
// of them needs a folder where the other is a file.
func (f *File) mayBeInTheWay(rse string) bool {
	olds, news := f.before.RSEs[rse], f.after.RSEs[rse]
	return len(olds) > 0 && len(news) > 0 && (strings.HasPrefix(news[0], olds[0]+"/") || strings.HasPrefix(olds[0], news[0]+"/"))
}
