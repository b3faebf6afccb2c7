package fsm

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/catalogue/share"
)

// These limits apply to every command since kv.Level9, in addition to those of its handler. They
// are far above what any valid command needs (TestWorstCases), so only an unforeseen kind of
// command exceeds them. It is then refused, instead of blocking all writes or exhausting the memory
// of all nodes. The limits are part of the frozen effect of every command.
const (
	// maxWork is the maximum number of records that one command may read and write.
	maxWork = 1_000_000
	// maxWritten is the maximum number of bytes of keys, values, events and results that one command may write.
	maxWritten = 64 << 20
	// maxResult is the maximum size of a command's result. Every batch writes it again until the proposing
	// node has acknowledged it.
	maxResult = 8 << 20
	// readPerRecord is the number of bytes of a value that cost as much to read as one more record.
	readPerRecord = 4 << 10
	// bytesPerRecord is the number of payload bytes, or written bytes, that count as one record against an account's
	// work limit.
	bytesPerRecord = 256
	// A payload that has more than usualBytes for each record of its work consists of long texts. The log, the network and the
	// store then cost more than the records, so textPerRecord bytes of the excess count as another record.
	usualBytes, textPerRecord = 32, 16
	// perScan is the number of records charged against an account's work limit for the seek that starts a scan, and
	// perMessage the number charged for decoding a message.
	perScan, perMessage = 3, 2
	// smallPayload is the payload size up to which decoding a command is not charged as work.
	smallPayload = 16 << 10
)

// cost tracks the cost of the running command. It counts records and bytes of the catalogue, so it is
// the same on every node. Reference data is not counted, since it may come from a cache.
type cost struct {
	limited       bool // below kv.Level9 nothing is refused
	finished      bool // the command has ended; the machine's own reads and writes do not count
	work, written int
	extra         int   // counts only against the share of the issuer
	exceeded      error // why the command is refused; from then on it reads and writes nothing
	// most is the issuing account's limit on the sum of the fields work and extra, or 0 for none. It is read before
	// the command begins, because a later read would invalidate a value that the command holds.
	most int
	// explains selects the more detailed message of share.CheckBytes. It is set from feature level 11 on, if the
	// issuer has a work limit.
	explains bool
	// ownBytes counts the written bytes that are subject to the issuer's limit on bytes: all except those under ExemptBytes.
	ownBytes int
	exempt   bool
}

// chargeRead counts a record that was read. It returns the refusal if the command has exceeded a limit.
func (c *cost) chargeRead(key, value []byte) error {
	if c.finished || len(key) == 0 || key[0] < kv.TableDID {
		return c.exceeded
	}
	return c.chargeRecords(1 + len(value)/readPerRecord)
}

// chargeSeek counts the start of a scan.
func (c *cost) chargeSeek(low []byte) error {
	if !c.finished && len(low) > 0 && low[0] >= kv.TableDID {
		c.extra += perScan
	}
	return c.chargeRead(low, nil)
}

// chargeDecode counts the messages of a payload, and refuses too many before they are decoded.
func (c *cost) chargeDecode(s *shape, payload []byte) error {
	if len(payload) <= smallPayload || c.most == 0 {
		return nil
	}
	c.checkBytes(len(payload))
	c.extra += perMessage * s.countMessages(payload, 0)
	return c.chargeRecords(0)
}

// totalWork returns the work, in records, that the command counts against its issuer's rate limit (share.Work),
// given the size of its payload.
func (c *cost) totalWork(payload int) int {
	records := c.work + c.extra + (payload+c.written)/bytesPerRecord
	return records + max(payload-smallPayload-records*usualBytes, 0)/textPerRecord
}

func (c *cost) chargeRecords(records int) error {
	if c.work += records; c.work > maxWork && c.limited && c.exceeded == nil {
		c.exceeded = command.Errorf(command.CodeTooManyItems, "the request needs more than %d records of the catalogue: name fewer at once", maxWork)
	}
	if c.most > 0 && c.work+c.extra > c.most && c.exceeded == nil {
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
	_ = c.chargeRecords(records)
}

// checkBytes marks the command as refused if size, that of its payload or its writes, exceeds the issuing account's limit.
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
