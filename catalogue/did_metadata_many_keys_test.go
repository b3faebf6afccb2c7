package catalogue_test

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did/didtest"
	"github.com/dapple-catalogue/dapple/command"
)

// A command keeps only 200,000 keys decoded. The files beyond them must change like the first ones.
func TestChangeOfFilesWithManyKeys(t *testing.T) {
	const files, keys = 1100, 200
	s := newDIDStore(t)
	s.unchecked = true
	s.collections(command.TypeDataset, "ds")
	metadataOf := func(file int) map[string]string {
		meta := map[string]string{"events": "3"}
		for key := range keys {
			meta[fmt.Sprint("k", key)] = strconv.Itoa(file)
		}
		return meta
	}
	change := &command.SetMetadata{}
	for file := range files {
		name := fmt.Sprint("f", file)
		s.files(name)
		s.attach("ds", name)
		didDo(s, "root", catalogue.SetMetadata, setMetadata(name, false, metadataOf(file)))
		change.Dids = append(change.Dids, setMetadata(name, false, nil, "k0").Dids...)
		change.Dids = append(change.Dids, setMetadata(name, false, map[string]string{"events": "5"}).Dids...)
	}
	didDo(s, "root", catalogue.SetMetadata, change)

	stored := func(name string) map[string]string {
		entries, err := didtest.Metadata(s.tx, "s", name)
		require.NoError(t, err)
		meta := map[string]string{}
		for _, entry := range entries {
			meta[entry.Key] = entry.Value
		}
		return meta
	}
	for file := range files {
		want := metadataOf(file)
		want["events"] = "5"
		delete(want, "k0")
		require.Equal(t, want, stored(fmt.Sprint("f", file)))
	}
	require.Equal(t, strconv.Itoa(5*files), stored("ds")["events"])
}
