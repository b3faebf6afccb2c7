package migration

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strconv"

	"github.com/dapple-catalogue/dapple/client"
)

// keySHA256 is the key under which a migration keeps a file's SHA-256 among its built-in metadata. No server has it
// there.
const keySHA256 = client.SHA256Key

// readsSHA256 reports whether the migration reads the SHA-256 of the files at a server, the source or the target. That
// costs a request per batch, so it does not if the source can have none.
func (r *run) readsSHA256(api *client.Client) bool {
	return !r.origin.rucio && (api == r.source || !r.system.rucio)
}

// readSHA256 adds the SHA-256 of some files to their metadata.
func (m metadata) readSHA256(ctx context.Context, api *client.Client, files []client.DIDName) error {
	query := client.ReplicaQuery{DIDs: files, Schemes: []string{"file"}, AllStates: true, IgnoreAvailability: true, OnlyOwn: true}
	for file, err := range api.ListReplicas(ctx, query) {
		if err != nil {
			return err
		}
		if fixed := m.fixed[file.Name]; fixed != nil && file.SHA256 != "" {
			fixed[keySHA256] = json.RawMessage(strconv.Quote(file.SHA256))
		}
	}
	return nil
}

// compareSHA256 handles a SHA-256 that only one side has. to is nil if the target lacks the file. Only a registration
// adds this checksum, so the migration registers one of the file's replicas again.
func (r *fileCopier) compareSHA256(b *fileBatch, file client.DIDName, from, to fields, replicas, present map[string]replica) {
	want, is := from.text(keySHA256), to.text(keySHA256)
	switch {
	case want == "" && is != "":
		r.noteInexact(kindFile, nameOf(file), "it keeps a SHA-256 that the source lacks")
		return
	case want == "", is != "", to == nil && !r.system.rucio:
		return
	}
	for _, rse := range slices.Sorted(maps.Keys(present)) {
		if !r.system.rucio && present[rse].state == stateAvailable && replicas[rse].state == stateAvailable {
			r.reportDifference(Difference{Kind: kindFile, Item: nameOf(file), Change: Update, Detail: "sha256"})
			r.queueReplica(b, replicaID{file, rse}, from, replicas[rse])
			return
		}
	}
	r.noteInexact(kindFile, nameOf(file), "its SHA-256 is left out")
}
