//go:build !windows

package program

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// modelFile is the expected state of a name. Each new content has a higher version.
type modelFile struct {
	version int
	rses    map[string]bool
	inSet   bool

	// undoable has the RSEs whose last deletion was plain, with the deleted version.
	undoable map[string]int
	// wasInSet is set if the present version has left the dataset with its last replica, and was not detached since.
	wasInSet bool
}

// restore undoes the deletions of the present version, and reports whether one of an earlier version is left.
func (f *modelFile) restore() (isIncomplete bool) {
	for rse, version := range f.undoable {
		if version != f.version {
			isIncomplete = true
			continue
		}
		f.rses[rse], f.inSet = true, f.inSet || f.wasInSet
	}
	return isIncomplete
}

func TestRestoresAmongDeletionsAndRegistrations(t *testing.T) {
	s := newRestoreSite(t, "")
	s.prints("did add app:set" + s.asApp)

	for seed := range uint64(6) {
		random, since := rand.New(rand.NewPCG(seed, 0)), time.Now().Format(time.RFC3339Nano)
		files := map[string]*modelFile{}
		for step := range 80 {
			name := fmt.Sprintf("f%d.%d", seed, random.IntN(3))
			if files[name] == nil {
				files[name] = &modelFile{rses: map[string]bool{}, undoable: map[string]int{}}
			}

			if random.IntN(6) > 0 {
				s.changeAtRandom(random, name, files[name])
				continue
			}

			isIncomplete := false
			for _, f := range files {
				isIncomplete = f.restore() || isIncomplete
			}
			code, _, said := s.run("replica restore --yes --since " + since)
			require.Contains(t, []int{0, cli.ExitNotFound, cli.ExitConflict}, code, said)
			require.Equal(t, isIncomplete, code == cli.ExitConflict, "seed %d, step %d: %s", seed, step, said)
			for file, want := range files {
				s.requireAsModelled(file, want)
			}
		}
	}
}

func (s *restoreSite) changeAtRandom(random *rand.Rand, name string, f *modelFile) {
	ctx, set, rse := s.t.Context(), appNames("set")[0], []string{"EU", "US"}[random.IntN(2)]
	switch {
	case len(f.rses) > 0 && random.IntN(4) == 0:
		change := s.app.Attach
		if f.inSet {
			change, f.wasInSet = s.app.Detach, false
		}
		require.NoError(s.t, change(ctx, set, appNames(name)))
		f.inSet = !f.inSet

	case f.rses[rse]:
		if random.IntN(4) == 0 {
			require.NoError(s.t, s.app.DeleteGoneReplicas(ctx, rse, []client.Versioned{{Scope: "app", Name: name}}))
			delete(f.undoable, rse)
		} else {
			s.unregister(rse, name)
			f.undoable[rse] = f.version
		}
		delete(f.rses, rse)
		if len(f.rses) == 0 {
			f.wasInSet, f.inSet = f.wasInSet || f.inSet, false
		}

	default:
		if len(f.rses) == 0 && (f.version == 0 || random.IntN(2) == 0) {
			f.version, f.wasInSet = f.version+1, false
		}
		file := appFile(name, f.version)
		file.Meta = map[string]any{"app_version": strconv.Itoa(f.version)}
		s.register(rse, file)
		f.rses[rse] = true
	}
}

func (s *restoreSite) requireAsModelled(name string, want *modelFile) {
	meta, err := s.root.AllMetadata(s.t.Context(), appNames(name)[0])
	require.Equal(s.t, len(want.rses) == 0, errors.Is(err, client.ErrNotFound), "%s: %v", name, err)
	if len(want.rses) == 0 {
		return
	}

	listed, err := client.Collect(s.root.ListReplicas(s.t.Context(), client.ReplicaQuery{DIDs: appNames(name), Parents: true}))
	require.NoError(s.t, err)
	require.Equal(s.t, strconv.Itoa(want.version), meta["app_version"], name)
	require.EqualValues(s.t, want.version, listed[0].Bytes, name)
	require.Equal(s.t, want.rses, setOf(slices.Collect(maps.Keys(listed[0].States))), name)
	require.Equal(s.t, want.inSet, slices.Contains(listed[0].Parents, "app:set"), name)
}
