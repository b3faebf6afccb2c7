package node

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// DIDs expire while the leader completes the indexes of paths and collections, which takes long after an upgrade.
func TestDIDsExpireWhileIndexesAreIncomplete(t *testing.T) {
	tx, at := txtest.New(), kv.Stamp{Revision: 1, Time: 1_000_000}
	_, err := catalogue.Genesis(tx, at, &command.Genesis{
		ClusterId: txtest.UUID(1), RootIdentity: "ddmlab", RootPassword: "$argon2id$hash", KeyId: "key-1", KeySeed: make([]byte, 32),
		Schema: kv.SchemaVersion, Features: kv.NewestFeatureLevel,
	})
	require.NoError(t, err)
	at.Revision, at.Issuer = 2, "root"
	_, err = account.AddScope(tx, at, &command.AddScope{Name: "s", Account: "root"})
	require.NoError(t, err)
	at.Revision = 3
	_, err = catalogue.AddDIDs(tx, at, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: "s", Name: "d", Type: uint32(command.TypeDataset)}}})
	require.NoError(t, err)
	at.Revision = 4
	_, err = catalogue.SetMetadata(tx, at, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: "d", SetRecord: command.MetadataOf(map[string]string{"lifetime": "0"})}}})
	require.NoError(t, err)

	next := func(find finder) command.Type {
		t.Helper()
		work, err := find(tx, 2_000_000, &stepSize{})
		require.NoError(t, err)
		return work.number
	}
	require.Equal(t, command.TypeIndexLifetimes, next(indexDue))
	require.Zero(t, next(lifetimesDue), "not all lifetimes are known")
	at.Revision, at.Issuer = 5, ""
	_, err = catalogue.BackfillIndexes(tx, at, &command.IndexLifetimes{Limit: 2}) // the metadata of d, and one more DID
	require.NoError(t, err)
	require.Equal(t, command.TypeIndexLifetimes, next(indexDue))
	require.Equal(t, command.TypeExpireDIDs, next(lifetimesDue))
}

// The leader drains the queue of the index step after step, but leaves the interval to a load that adds to it.
func TestIndexQueueYieldsToALoad(t *testing.T) {
	tx, find := txtest.New(), indexQueueDue()
	for i, step := range []struct {
		head, end byte
		due       bool
	}{{0, 0, false}, {0, 9, true}, {1, 9, true}, {2, 10, false}, {2, 20, true}, {3, 21, false}, {3, 21, true}, {21, 21, false}} {
		tx.Put(kv.SystemKey("index-queue"), []byte{kv.SystemFormat, step.head, step.end})
		work, err := find(tx, 0, &stepSize{})
		require.NoError(t, err)
		require.Equal(t, step.due, work.message != nil, "step %d", i)
	}
}
