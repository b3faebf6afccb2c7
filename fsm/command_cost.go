package fsm

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/command"
)

// From feature level 9 on, these limits apply to every command, in addition to those of its handler. They are
// far above what any valid command needs (TestWorstCases), so only an unforeseen kind of command exceeds them.
// It is then refused, instead of blocking all writes or exhausting the memory of all nodes. The limits must
// never change, because replaying a log must always give the same state.
const (
	// maxWork is the maximum number of records that one command may read and write.
	maxWork = 1_000_000
	// maxWritten is the maximum number of bytes of keys, values, events and results that one command may write.
	maxWritten = 64 << 20
	// maxResult is the maximum size of a command's result in bytes. Large results are costly, because they are
	// stored in the sequence record, which is rewritten until the proposing node has acknowledged them.
	maxResult = 8 << 20
	// readPerRecord makes large values cost more: a read counts as one more record per readPerRecord bytes of
	// the value.
	readPerRecord = 4 << 10
	// bytesPerRecord is the number of payload bytes, or written bytes, that count as one record against an account's
	// work limit.
	bytesPerRecord = 256
	// usualBytes is the expected payload size per record that a command touches. A larger payload consists of
	// long texts, which load the log, the network and the store. Every textPerRecord bytes of the excess
	// therefore count as one more record of work.
	usualBytes, textPerRecord = 32, 16
	// perScan is the number of records charged against an account's work limit for the seek that starts a scan.
	// perMessage is the number charged for decoding each protobuf message in a command's payload.
	perScan, perMessage = 3, 2
	// smallPayload is the payload size up to which decoding a command is not charged as work.
	smallPayload = 16 << 10
	// perLease is the number of objects that a mover's request for jobs counts for within its log entry. Such a
	// command examines up to a few thousand candidates, even if it leases none.
	perLease = 4000
)

// cost tracks the cost of the running command. It counts records and bytes of the catalogue, so it is the same on
// every node. Reference data (accounts, scopes and RSEs) is not counted, since it may come from a cache.
type cost struct {
	// limited is set from feature level 9 on. The fixed limits on one command's records, written bytes and result
	// size then apply.
	limited bool
	// finished is set once the command has ended. Later reads and writes are the state machine's bookkeeping, and
	// are not charged to the command.
	finished      bool
	work, written int
	// extra is additional work in records, such as for starting scans. It counts against the issuing account's
	// limits, but not against the fixed limit for all commands (maxWork).
	extra    int
	exceeded error // the refusal once a limit is exceeded; the command then reads and writes nothing
	// most is the number of records that one command of the issuing account may cost (limitedWork), or 0 for no
	// limit. It is loaded before the command begins, because a read from the store during the command would
	// invalidate a value that the command has read and still uses.
	most int
	// objects counts the items of a large payload, the changed records, and the counts of kv.Spend and
	// kv.CountObjects. It does not depend on how the command reads the store, and is at most work plus extra.
	objects int
	// rate is the value of share.Work. It is set from feature level 12 on, if the issuer has a work limit. The limit
	// most then applies to objects.
	rate int
	// explains selects the more detailed message of share.CheckBytes. It is set from feature level 11 on, if the
	// issuer has a work limit.
	explains bool
	// ownBytes counts the written bytes that are subject to the issuer's limit on bytes: all except those under ExemptBytes.
	ownBytes int
	exempt   bool
	// deletions is the size of the records in deletion events. It can delay later commands, but refuses none.
	deletions int
}

// chargeRead adds a record that the running command has read to the command's cost. It returns an error that
// refuses the command if its cost has exceeded a limit.
func (c *cost) chargeRead(key, value []byte) error {
	if c.finished || len(key) == 0 || key[0] < kv.TableDID {
		return c.exceeded
	}
	return c.chargeRecords(1 + len(value)/readPerRecord)
}

// chargeSeek adds the cost of starting a range scan at the key low to the running command. It returns an error if
// the command has exceeded a limit.
func (c *cost) chargeSeek(low []byte) error {
	if !c.finished && len(low) > 0 && low[0] >= kv.TableDID {
		c.extra += perScan
	}
	return c.chargeRead(low, nil)
}

// chargeDecode adds the cost of decoding a large payload, based on its number of nested messages. It returns an
// error if that exceeds the issuing account's limit, so that the payload is refused before it is decoded.
func (c *cost) chargeDecode(s *shape, payload []byte) error {
	if len(payload) <= smallPayload || c.most == 0 {
		return nil
	}
	c.checkBytes(len(payload))
	items := perMessage * s.countMessages(payload, 0)
	c.extra += items
	c.objects += items
	return c.chargeRecords(0)
}

// totalWork returns the work, in records, that the command counts against its issuer's rate limit (share.Work),
// given the size of its payload.
func (c *cost) totalWork(payload int) int {
	records := c.work + c.extra + (payload+c.written+c.deletions)/bytesPerRecord
	return records + max(payload-smallPayload-records*usualBytes, 0)/textPerRecord
}

// totalObjects returns the count that the command adds to its issuer's share.Burst, given the size of its payload.
func (c *cost) totalObjects(number command.Type, payload int) int {
	if c.exceeded != nil {
		return c.most // the other counters depend on the read at which the command has noticed its refusal
	}
	objects := c.objects + (payload+c.written)/bytesPerRecord
	if number == command.TypeLeaseTransfers || number == command.TypeLeaseDeletions || number == command.TypeLeaseTrash {
		objects += perLease
	}
	return objects
}

// limitedWork returns the count to which the limit most applies.
func (c *cost) limitedWork() int {
	if c.rate > 0 {
		return c.objects
	}
	return c.work + c.extra
}

func (c *cost) chargeRecords(records int) error {
	if c.work += records; c.work > maxWork && c.limited && c.exceeded == nil {
		c.exceeded = command.Errorf(command.CodeTooManyItems, "the request needs more than %d records of the catalogue: name fewer at once", maxWork)
	}
	if c.most > 0 && c.limitedWork() > c.most && c.exceeded == nil {
		c.exceeded = share.Work.Refuse(c.most, "the request needs too many records of the catalogue, so name fewer items at once")
	}
	return c.exceeded
}

func (c *cost) chargeWrite(records, size int) {
	if c.finished {
		return
	}
	if c.written += size; c.written > maxWritten && c.limited && c.exceeded == nil {
		c.exceeded = command.Errorf(command.CodeTooManyItems, "the request would write more than %d MiB: name fewer items at once, or shorten the texts", maxWritten>>20)
	}
	if !c.exempt {
		c.ownBytes += size
		c.checkBytes(c.ownBytes)
	}
	c.objects += records
	_ = c.chargeRecords(records)
}

// checkBytes marks the command as refused if size exceeds the issuing account's limit on bytes per command. size is
// the length of the command's payload, or the number of bytes that the command has written.
func (c *cost) checkBytes(size int) {
	if c.exceeded == nil {
		c.exceeded = share.CheckBytes(size, c.most, c.explains)
	}
}

// chargeResult adds the size of the command's result to its cost. Later reads and writes are not counted.
func (c *cost) chargeResult(size int) {
	if c.chargeWrite(0, size); size > maxResult && c.limited && c.exceeded == nil {
		c.exceeded = command.Errorf(command.CodeTooManyItems, "the answer would have more than %d MiB: name fewer items at once", maxResult>>20)
	}
	c.finished = true
}
