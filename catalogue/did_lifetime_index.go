package catalogue

import (
	"bytes"
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/metaindex"
	"github.com/dapple-catalogue/dapple/command"
)

// A lifetime is stored as the time at which the DID expires, in its metadata. Since feature level 8 there is an
// index of these times, and the leader proposes commands that remove expired DIDs. Expiry is judged by the
// timestamp of the command's Raft log entry, because all nodes must reach the same result whatever their clocks
// say.

// LifetimeWork says which maintenance commands the leader must propose: to backfill indexes (Index), to remove
// expired DIDs (Expire), to delete the data saved for restoring them once it is too old (Forget), and to mark
// files as lost that have had no good copy for too long (Lose).
type LifetimeWork struct{ Index, Expire, Forget, Lose bool }

// LifetimesDue returns which maintenance commands the leader must propose, such as those that backfill indexes or
// remove expired DIDs. now is the current time in microseconds.
func LifetimesDue(v kv.View, now int64) (work LifetimeWork, err error) {
	indexed, err := did.IndexesEnds(v)
	if err != nil || !indexed {
		return work, err
	}
	for _, progress := range [...]func(kv.View) ([]byte, bool, error){LifetimesIndexed, PathsIndexed, did.CollectionsIndexed} {
		_, done, err := progress(v)
		if err != nil {
			return work, err
		}
		work.Index = work.Index || !done
	}
	built, err := metaindex.Built(v)
	if err != nil {
		return work, err
	}
	work.Index = work.Index || !built
	hiding, err := did.FindHidden(v)
	if err != nil {
		return work, err
	}
	due, err := did.FirstTimes(v, kv.TableEnd, now, 1)
	if err != nil {
		return work, err
	}
	work.Expire = hiding.Any || len(due) > 0
	if !work.Expire {
		if work.Expire, err = kv.HasPrefix(v, []byte{kv.TableFileStep}); err != nil {
			return work, err
		}
	}
	window, err := resurrectWindow(v)
	if err != nil {
		return work, err
	}
	old, err := did.FirstTimes(v, kv.TableEndedAt, restoreCutoff(now, window), 1)
	if err != nil {
		return work, err
	}
	lost, err := FilesToLose(v, now, 1)
	work.Forget, work.Lose = len(old) > 0, len(lost) > 0
	return work, err
}

// systemLifetimes names the system key that stores how far the backfill of the index of DID expiry times
// (BackfillIndexes) has progressed.
const systemLifetimes = "lifetimes"

// LifetimesIndexed returns the progress of that backfill: the key of the last metadata record that it has read, and
// whether it has read all of them.
func LifetimesIndexed(v kv.View) (last []byte, done bool, err error) {
	return kv.IndexProgress(v, systemLifetimes)
}

// BackfillIndexes is the first part of command.IndexLifetimes, which indexes.BackfillAll executes. It backfills the index
// of expiry times from the next batch of metadata records. Once that index is complete, it backfills the indexes of
// paths, collections and metadata. Only the cluster itself proposes the command.
func BackfillIndexes(tx changes.Tx, at kv.Stamp, c *command.IndexLifetimes) ([]byte, error) {
	if err := requireClusterIssuer(at, "reads lifetimes into their index"); err != nil {
		return nil, err
	}
	last, done, err := LifetimesIndexed(tx)
	if err == nil && done {
		err = continueIndexing(tx, c.Limit)
	}
	if err != nil || done {
		return nil, err
	}
	low := []byte{kv.TableMetadata}
	if len(last) > 0 {
		low = append(bytes.Clone(last), 0)
	}
	var ends [][]byte
	read := uint32(0)
	err = tx.Scan(low, kv.PrefixEnd([]byte{kv.TableMetadata}), func(key, value []byte) (bool, error) {
		last = bytes.Clone(key)
		read++
		end, err := expiryKeyOfMetadata(tx, key, value)
		if end != nil {
			ends = append(ends, end)
		}
		return read < c.Limit, err
	})
	if err != nil {
		return nil, err
	}
	for _, end := range ends {
		tx.Put(end, nil)
	}
	kv.PutIndexProgress(tx, systemLifetimes, last, read < c.Limit)
	if read == c.Limit {
		return nil, nil
	}
	return nil, continueIndexing(tx, c.Limit-read)
}

// IndexQueue returns the bounds of the queue of metadata index updates that BackfillIndexes has yet to apply.
// The queue consists of numbered chunks, and the pending chunks have the numbers [head, end).
func IndexQueue(v kv.View) (head, end uint64, err error) {
	q, err := metaindex.GetQueue(v)
	return q.Head, q.End, err
}

// continueIndexing continues to backfill three indexes from existing records, in this order: those of normalized
// replica paths, of collections and of metadata values. It reads up to limit records.
func continueIndexing(tx kv.Writer, limit uint32) error {
	for _, index := range [...]func(tx kv.Writer, limit uint32) (read uint32, err error){indexPaths, did.IndexCollections} {
		read, err := index(tx, limit)
		if err != nil || read == limit {
			return err
		}
		limit -= read
	}
	return metaindex.Step(tx, limit, did.TermsOf)
}

// expiryKeyOfMetadata returns the key in the index of expiry times that belongs to a metadata record, or nil.
func expiryKeyOfMetadata(v kv.View, key, value []byte) ([]byte, error) {
	ref, err := kv.ParseRef(key[1:])
	if err != nil {
		return nil, err
	}
	meta, err := did.ParseMetadata(value)
	if err != nil {
		return nil, fmt.Errorf("metadata of %d:%s: %w", ref.Scope, ref.Name, err)
	}
	at, found, err := did.ExpiryOf(meta)
	if err != nil || !found {
		return nil, err
	}
	d, err := did.MustLoad(v, ref)
	if err != nil || d.Hidden || d.Kept {
		return nil, err
	}
	return did.EndKey(at, ref), nil
}

// requireClusterIssuer returns CodeAccessDenied if an account, rather than the cluster, proposed the command. does
// describes the command in the error message.
func requireClusterIssuer(at kv.Stamp, does string) error {
	if at.Issuer != "" {
		return command.Errorf(command.CodeAccessDenied, "the cluster itself %s, not %s", does, at.Issuer)
	}
	return nil
}
