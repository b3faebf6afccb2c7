package job

import (
	"bytes"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// scanCursor is the position up to which commands have scanned an RSE's deletable replicas or queued transfers,
// looking for jobs to give to movers. The next command resumes after it, so that it does not rescan entries that
// cannot become jobs yet. The cursor resets to the start after cursorLifetime without use.
type scanCursor struct {
	key   []byte
	after []byte // the position after which to resume, or nil to start at the beginning
}

// cursorLifetime is the time for which the saved position of a scan of an RSE's replicas or copies stays valid
// without use, in microseconds. After that, the scan starts from the beginning.
const cursorLifetime = 10 * 60 * 1_000_000

func (p *scanCursor) load(v kv.View, now int64) error {
	b, found, err := v.Get(p.key)
	if err != nil || !found {
		return err
	}
	at, after, err := kv.ParseNumber(b)
	if err == nil && now-int64(at) < cursorLifetime {
		p.after = bytes.Clone(after)
	}
	return err
}

// toStored returns the stored form of the cursor, stamped with the time now.
func (p *scanCursor) toStored(now int64) storedCursor {
	if p.after == nil {
		return storedCursor{key: p.key}
	}
	return storedCursor{p.key, append(kv.AppendNumber(nil, uint64(now)), p.after...)}
}

// storedCursor is the saved position of a scan for deletable replicas: last is the last index entry examined, and
// key is the database key under which the position is stored. The next command resumes after that entry, so that
// replicas that cannot be deleted yet do not block the deletion of others.
type storedCursor struct{ key, last []byte }

func (p storedCursor) store(tx kv.Writer) {
	if len(p.last) == 0 {
		tx.Delete(p.key)
	} else {
		tx.Put(p.key, p.last)
	}
}
