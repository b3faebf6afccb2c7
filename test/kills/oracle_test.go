//go:build !windows

package kills

import (
	"crypto/md5"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// readDisks returns the content of each stored file of all RSEs, by its path below the folder rses. It leaves out
// markers, and the temporary files of unfinished copies.
func (s *site) readDisks() map[string]string {
	s.t.Helper()
	disks, found := os.DirFS(s.path("rses")), map[string]string{}
	require.NoError(s.t, fs.WalkDir(disks, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() || path.Base(name) == "marker" || filepath.Ext(name) == ".part" {
			return nil
		}

		content, err := fs.ReadFile(disks, name)
		found[name] = string(content)
		return err
	}))
	return found
}

// placesOf returns the sorted paths of the stored files that have one of the contents, in a trash or outside.
func (s *site) placesOf(contents ...string) (places []string) {
	for place, content := range s.readDisks() {
		if slices.Contains(contents, content) {
			places = append(places, place)
		}
	}
	slices.Sort(places)
	return places
}

// holdersOf returns the RSE of each stored file with some content.
func (s *site) holdersOf(content string) (rses []string) {
	for _, place := range s.placesOf(content) {
		folder, _, _ := strings.Cut(place, "/")
		rses = append(rses, strings.ToUpper(folder))
	}
	return rses
}

func isInTrash(place string) bool { return strings.Contains(place, "/.dapple-trash/") }

// copiesOf is placesOf without the trash.
func (s *site) copiesOf(contents ...string) []string {
	return slices.DeleteFunc(s.placesOf(contents...), isInTrash)
}

// isStored reports whether an RSE has one of the contents, in its trash or outside.
func (s *site) isStored(contents ...string) bool { return len(s.placesOf(contents...)) > 0 }

// requireStored fails if the last good copy of one of the contents was destroyed.
func (s *site) requireStored(contents ...string) {
	s.t.Helper()
	for _, content := range contents {
		require.True(s.t, s.isStored(content), "LOST: no RSE has %q; the disks have %v", content, s.readDisks())
	}
}

// contentOf returns the one of a file's possible contents that the catalogue describes.
func (s *site) contentOf(f usable) string {
	s.t.Helper()
	listed, err := client.Collect(s.api.ListReplicas(s.t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{did(f.name)}}))
	require.NoError(s.t, err)
	require.Len(s.t, listed, 1)

	i := slices.IndexFunc(f.contents, func(content string) bool { return md5Of(content) == listed[0].MD5 })
	require.GreaterOrEqual(s.t, i, 0, "%s has none of %q", f.name, f.contents)
	return f.contents[i]
}

func md5Of(content string) string { return fmt.Sprintf("%x", md5.Sum([]byte(content))) }

// usable describes a file that its users can work with.
type usable struct {
	name string
	// contents are the contents that the file may have.
	contents []string
	// at are RSEs that must have a replica, and notAt those that must have neither a replica nor a stored file.
	at, notAt []string
	datasets  []string
	hasColour bool
	// mayBeRotten is set if the test has let copies of the first content rot, which the catalogue cannot know.
	mayBeRotten bool
}

func did(name string) client.DIDName { return client.DIDName{Scope: scope, Name: name} }

// checkUsable returns an error unless the catalogue leads a reader to stored files with one of the wanted contents.
func (s *site) checkUsable(want usable) error {
	query := client.ReplicaQuery{DIDs: []client.DIDName{did(want.name)}, AllStates: true, IgnoreAvailability: true}
	listed, err := client.Collect(s.api.ListReplicas(s.t.Context(), query))
	if err != nil {
		return fmt.Errorf("%s: %w", want.name, err)
	}
	if len(listed) != 1 {
		return fmt.Errorf("the catalogue lists %s %d times", want.name, len(listed))
	}
	return errors.Join(s.checkReplicas(want, &listed[0]), s.checkMetadata(want), s.checkDatasets(want))
}

func (s *site) checkReplicas(want usable, f *client.Replicas) error {
	disks := s.readDisks()
	var available []string
	for rse, state := range f.States {
		if state != "AVAILABLE" {
			continue
		}
		available = append(available, rse)

		folder := strings.ToLower(rse)
		_, below, _ := strings.Cut(strings.TrimPrefix(f.RSEs[rse][0], "file://localhost"+s.top), "/"+folder+"/")
		content := disks[path.Join(folder, below)]
		if want.mayBeRotten && content == rotten(want.contents[0]) {
			continue
		}
		if !slices.Contains(want.contents, content) {
			return fmt.Errorf("%s is available at %s with %q instead of one of %q", f.Name, rse, content, want.contents)
		}
		if md5Of(content) != f.MD5 {
			return fmt.Errorf("%s is available at %s with %q, and the catalogue has other content", f.Name, rse, content)
		}
	}

	isMissing := func(rse string) bool { return !slices.Contains(available, rse) }
	if len(available) == 0 || slices.ContainsFunc(want.at, isMissing) {
		return fmt.Errorf("%s has the replicas %v, and needs an available one at %v", f.Name, f.States, want.at)
	}

	for _, rse := range want.notAt {
		if f.States[rse] != "" {
			return fmt.Errorf("%s still has a replica at %s", f.Name, rse)
		}
		for name, content := range disks {
			if strings.HasPrefix(name, strings.ToLower(rse)+"/") && slices.Contains(want.contents, content) {
				return fmt.Errorf("%s is still stored as %s", f.Name, name)
			}
		}
	}
	return nil
}

func (s *site) checkMetadata(want usable) error {
	meta, err := s.api.AllMetadata(s.t.Context(), did(want.name))
	switch {
	case err != nil:
		return err
	case meta["availability"] != "AVAILABLE":
		return fmt.Errorf("%s is %v", want.name, meta["availability"])
	case want.hasColour && meta["colour"] != colour:
		return fmt.Errorf("%s has lost its metadata", want.name)
	}
	return nil
}

func (s *site) checkDatasets(want usable) error {
	for _, dataset := range want.datasets {
		isAttached := false
		for child, err := range s.api.ListContent(s.t.Context(), did(dataset)) {
			if err != nil {
				return fmt.Errorf("%s: %w", dataset, err)
			}
			isAttached = isAttached || child.Name == want.name
		}
		if !isAttached {
			return fmt.Errorf("%s is not in the dataset %s", want.name, dataset)
		}
	}
	return nil
}

// checkUnknown returns an error if the catalogue has a name.
func (s *site) checkUnknown(name string) error {
	_, err := s.api.GetDID(s.t.Context(), did(name))
	switch {
	case err == nil:
		return fmt.Errorf("the catalogue still has %s", name)
	case errors.Is(err, client.ErrNotFound):
		return nil
	}
	return err
}
