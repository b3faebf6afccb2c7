package world

import (
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// guidBatch is the smallest registration whose GUIDs go through the queue of the index.
const guidBatch = 32

func guidOf(name string) string {
	h := fnv.New128a()
	_, _ = h.Write([]byte(name)) // a hash returns no error
	return fmt.Sprintf("%x", h.Sum(nil))
}

// registerWithGUIDs registers files with GUIDs in bulk. Then it searches for one of them, which is still in the queue
// of the index, and for any earlier one.
func (k *keeper) registerWithGUIDs() {
	ctx, cancel := deadline(30 * time.Second)
	defer cancel()
	site, batch := sites[k.rand.IntN(len(sites))], k.rand.Uint64()
	var files []client.NewFile
	for i := range guidBatch {
		name := fmt.Sprintf("guids%x/%d", batch, i)
		k.world.storages.set(storedFile{site, name}, true)
		files = append(files, client.NewFile{Scope: keptScope, Name: name, Bytes: 10, Adler32: "0cc737eb", Meta: map[string]any{"guid": guidOf(name)}})
	}
	if !k.done(k.AddReplicas(ctx, site, files)) {
		return
	}
	k.withGUID = append(k.withGUID, files[k.rand.IntN(len(files))].Name)
	k.done(k.findByGUID(k.withGUID[len(k.withGUID)-1]))
	k.done(k.findByGUID(k.withGUID[k.rand.IntN(len(k.withGUID))]))
}

// findByGUID checks that a search for the GUID of a file finds exactly that file. It returns the error of a search that fails.
func (k *keeper) findByGUID(name string) error {
	ctx, cancel := deadline(10 * time.Second)
	defer cancel()
	var names []string
	for found, err := range k.SearchDIDs(ctx, client.DIDSearch{Scope: keptScope, Conditions: map[string]string{"guid": guidOf(name)}}) {
		if err != nil {
			return err
		}
		names = append(names, found.Name)
	}
	if !slices.Equal(names, []string{name}) {
		k.world.fail("index", "a search for the GUID of %s finds %q", name, names)
	}
	return nil
}

// awaitGUIDs searches for one file of each registration, after all faults.
func (k *keeper) awaitGUIDs() {
	for _, name := range k.withGUID {
		var err error
		if !k.world.supervise(time.Minute, func() bool { err = k.findByGUID(name); return err == nil }) {
			k.world.fail("index", "the search for the GUID of %s fails: %v", name, err)
		}
	}
}
