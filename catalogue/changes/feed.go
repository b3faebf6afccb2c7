package changes

import (
	"encoding/binary"
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Feed describes the contents of the change feed.
type Feed struct {
	// Through is the last revision whose events have been trimmed, or 0 if none have.
	Through uint64
	// Total is the size in bytes of all records ever written to the change feed, including trimmed ones.
	Total uint64
	// ThroughTime is a log time that no trimmed event exceeds. It is 0 until the first trim at feature level 20.
	ThroughTime int64
}

// SystemFeed is the name of the system key under which the state machine stores Feed.
const SystemFeed = "feed"

// GetFeed returns how far the change feed has been trimmed, and how many bytes were ever written to it. Both are
// zero before the feed's first record.
func GetFeed(v kv.View) (Feed, error) {
	value, found, err := v.Get(kv.SystemKey(SystemFeed))
	if err != nil || !found {
		return Feed{}, err
	}
	r := kv.NewRecordReader(value, kv.SystemFormat)
	f := Feed{Through: r.Uvarint(), Total: r.Uvarint()}
	if len(r.Rest) > 0 {
		f.ThroughTime = r.Varint()
	}
	return f, kv.RecordError(r.Done(), "system record", SystemFeed)
}

// PutFeed stores how far the change feed has been trimmed, and how many bytes were ever written to it. Only the
// state machine calls it, after the commands of a Raft log entry.
func PutFeed(tx kv.Writer, f Feed) {
	b := binary.AppendUvarint([]byte{kv.SystemFormat}, f.Through)
	b = binary.AppendUvarint(b, f.Total)
	if f.ThroughTime != 0 {
		b = binary.AppendVarint(b, f.ThroughTime)
	}
	tx.Put(kv.SystemKey(SystemFeed), b)
}

// FeedOldest returns the log index of the oldest record in the feed, or false if the feed is empty.
func FeedOldest(v kv.View) (index uint64, found bool, err error) {
	c, err := changeAt(v, 0)
	if err != nil || c == nil {
		return 0, false, err
	}
	return c.index, true, nil
}

// FeedBytes returns the size of the records in the feed.
func FeedBytes(v kv.View) (uint64, error) {
	f, err := GetFeed(v)
	if err != nil {
		return 0, err
	}
	c, err := changeAt(v, 0)
	if err != nil || c == nil {
		return 0, err
	}
	return f.Total - c.Total, nil
}

// changeAt returns the first record of the change feed that ends at or after a revision, or nil. A record can hold
// the events of several revisions.
func changeAt(v kv.View, revision uint64) (c *Record, err error) {
	err = v.Scan(changeKey(revision), kv.PrefixEnd([]byte{kv.TableChange}), func(key, value []byte) (bool, error) {
		c, err = OpenRecord(key, value)
		return false, err
	})
	return c, err
}

// After returns the events after a revision, in order. An event is valid until the next iteration. The caller must
// ensure that since is at least Feed.Through.
func After(v kv.View, since uint64) iter.Seq2[*Event, error] {
	return kv.Rows(func(yield func(*Event) bool) error {
		if since+1 == 0 {
			return nil
		}
		names := changeResolver{v: v, scopes: kv.ScopeNames{}}
		e := Event{}
		return v.Scan(changeKey(since+1), kv.PrefixEnd([]byte{kv.TableChange}), func(key, value []byte) (bool, error) {
			c, err := OpenRecord(key, value)
			if err != nil {
				return false, err
			}
			e = Event{Index: c.index, Time: c.time, Account: c.issuer}
			more := true
			err = c.eachEvent(func(revision uint64, change *Change) (bool, error) {
				if revision <= since {
					return true, nil
				}
				e.Revision, e.Change = revision, *change
				if err := names.resolveNames(&e); err != nil {
					return false, err
				}
				more = yield(&e)
				return more, nil
			})
			return more, err
		})
	})
}

type changeResolver struct {
	v      kv.View
	scopes kv.ScopeNames

	ownerID uint32
	owner   string
}

func (n *changeResolver) resolveNames(e *Event) (err error) {
	e.Name, e.ChildName = e.Ref.Name, e.child.Name
	if e.Scope, err = n.scopeName(e.Ref.Scope); err != nil {
		return err
	}
	if e.ChildScope, err = n.scopeName(e.child.Scope); err != nil {
		return err
	}

	owner := e.OwnerID
	if e.Deletion != nil {
		owner = e.Deletion.OwnerID
	}
	e.Owner, err = n.ownerName(owner)
	return err
}

// ownerName returns the name of the account with an id, or "" for id 0. Most events repeat the last one.
func (n *changeResolver) ownerName(id uint32) (name string, err error) {
	if id == 0 {
		return "", nil
	}
	if id == n.ownerID {
		return n.owner, nil
	}

	if name, err = kv.AccountName(n.v, id); err != nil {
		return "", err
	}
	n.ownerID, n.owner = id, name
	return name, nil
}

// scopeName returns the name of the scope with an id. For id 0, which stands for no scope, it returns "".
func (n *changeResolver) scopeName(id uint32) (string, error) {
	if id == 0 {
		return "", nil
	}
	return n.scopes.Name(n.v, id)
}

// FindTrim returns the revision up to which the feed should be trimmed, or 0 if nothing is due. Trimming to it
// removes the events from before the given log time, and enough of the oldest events to bring the feed down to
// most bytes.
func FindTrim(v kv.View, before int64, most uint64) (through uint64, err error) {
	f, err := GetFeed(v)
	if err != nil {
		return 0, err
	}
	newest, _, err := kv.Clock(v)
	if err != nil {
		return 0, err
	}

	last, err := lastOfLeading(v, f.Through, newest, func(c *Record) bool { return c.time < before || f.Total-c.Total > most })
	if err != nil {
		return 0, err
	}
	if last == f.Through {
		return 0, nil
	}
	return endOfWrite(v, last)
}

// lastOfLeading returns the last revision of the records after low and up to high for which leads is true, or low if
// there are none. These records must precede all others.
func lastOfLeading(v kv.View, low, high uint64, leads func(*Record) bool) (uint64, error) {
	for low < high {
		middle := low + (high-low+1)/2
		c, err := changeAt(v, middle)
		switch {
		case err != nil:
			return 0, err
		case c != nil && leads(c):
			low = c.Last
		default:
			high = middle - 1
		}
	}
	return low, nil
}

// endOfWrite returns the last revision of the record with a revision, or of the records that may continue it. So the
// feed never begins with a part of a write's events.
func endOfWrite(v kv.View, revision uint64) (last uint64, err error) {
	var index uint64
	err = v.Scan(changeKey(revision), kv.PrefixEnd([]byte{kv.TableChange}), func(key, value []byte) (bool, error) {
		c, err := OpenRecord(key, value)
		if err != nil {
			return false, err
		}
		if last != 0 && c.index != index {
			return false, nil
		}
		last, index = c.Last, c.index
		return len(value) >= recordBytes, nil
	})
	return last, err
}

// Trim returns f updated for a TrimChanges command, which drops the oldest events of the change feed. due is false
// if there is nothing to trim. The state machine deletes the records. Only the cluster itself proposes the command,
// so it needs no permission.
func Trim(f Feed, at kv.Stamp, c *command.TrimChanges) (trimmed Feed, due bool, err error) {
	if c.Through >= at.Revision {
		return f, false, command.Errorf(command.CodeInvalidValue, "changes that are yet to come cannot be trimmed")
	}
	if c.Through <= f.Through {
		return f, false, nil
	}
	return Feed{Through: c.Through, Total: f.Total}, true, nil
}

// Range returns the key range to scan for all change feed records up to and including the revision through.
func Range(through uint64) (low, high []byte) {
	return []byte{kv.TableChange}, changeKey(through + 1)
}
