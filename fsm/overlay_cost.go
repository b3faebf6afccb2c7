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
	// maxWritten is the maximum number of bytes of keys, values, events and answers that one command may write.
	maxWritten = 64 << 20
	// maxAnswer is the size of the largest answer, which every batch writes again until the node has confirmed it.
	maxAnswer = 8 << 20
	// readPerRecord is the number of bytes of a value that cost as much to read as one more record.
	readPerRecord = 4 << 10
	// bytesPerRecord is the number of payload bytes, or written bytes, that count as one record against an
	// account's share.
	bytesPerRecord = 256
	// A payload that has more than usualBytes for each record of its work consists of long texts. The log, the network and the
	// store then cost more than the records, so textPerRecord bytes of the excess count as another record.
	usualBytes, textPerRecord = 32, 16
	// perScan is the charge to that share for the seek that starts a scan, and perMessage the charge for
	// decoding a message.
	perScan, perMessage = 3, 2
	// smallPayload is the size up to which the messages of a payload are not counted.
	smallPayload = 16 << 10
)

// cost tracks the cost of the running command so far. It counts records and bytes of the catalogue, so it is
// the same on every node: reference data do not count, since a cache may have them.
type cost struct {
	limited       bool // below kv.Level9 nothing is refused
	settled       bool // the command is over: what the machine itself adds does not count
	work, written int
	extra         int   // counts only against the share of the issuer
	exceeded      error // why the command is refused; from then on it reads and writes nothing
	// most is the issuer's limit on work and extra, or 0 for none. It is read before the command begins: a read from here
	// would end the validity of a value that the command holds.
	most int
	// ownBytes is written without the bytes that were written while exempt was set.
	ownBytes int
	exempt   bool
}

// read counts a record that was read, and returns the refusal once the command has done too much.
func (c *cost) read(key, value []byte) error {
	if c.settled || len(key) == 0 || key[0] < kv.TableDID {
		return c.exceeded
	}
	return c.spend(1 + len(value)/readPerRecord)
}

// seek counts the start of a scan.
func (c *cost) seek(low []byte) error {
	if !c.settled && len(low) > 0 && low[0] >= kv.TableDID {
		c.extra += perScan
	}
	return c.read(low, nil)
}

// decode counts the messages of a payload, and refuses too many before they are decoded.
func (c *cost) decode(s *shape, payload []byte) error {
	if len(payload) <= smallPayload || c.most == 0 {
		return nil
	}
	c.checkBytes(len(payload))
	c.extra += perMessage * s.messages(payload, 0)
	return c.spend(0)
}

// total returns what a command with a payload of that size counts against share.Work.
func (c *cost) total(payload int) int {
	records := c.work + c.extra + (payload+c.written)/bytesPerRecord
	return records + max(payload-smallPayload-records*usualBytes, 0)/textPerRecord
}

func (c *cost) spend(records int) error {
	if c.work += records; c.work > maxWork && c.limited && c.exceeded == nil {
		c.exceeded = command.Errorf(command.CodeTooManyItems, "the request needs more than %d records of the catalogue: name fewer at once", maxWork)
	}
	if c.most > 0 && c.work+c.extra > c.most && c.exceeded == nil {
		c.exceeded = share.Work.Refuse(c.most, "the request needs too many records of the catalogue, so name fewer items at once")
	}
	return c.exceeded
}

func (c *cost) write(records, size int) {
	if c.settled {
		return
	}
	if c.written += size; c.written > maxWritten && c.limited && c.exceeded == nil {
		c.exceeded = command.Errorf(command.CodeTooManyItems, "the request would write more than %d MiB: name fewer items at once, or shorten the texts", maxWritten>>20)
	}
	if !c.exempt {
		c.ownBytes += size
		c.checkBytes(c.ownBytes)
	}
	_ = c.spend(records)
}

// checkBytes refuses a command whose payload, or whose writes, are too large for the share of its issuer.
func (c *cost) checkBytes(size int) {
	if c.exceeded == nil {
		c.exceeded = share.CheckBytes(size, c.most)
	}
}

// settle counts the answer of the command, which is over.
func (c *cost) settle(size int) {
	if c.write(0, size); size > maxAnswer && c.limited && c.exceeded == nil {
		c.exceeded = command.Errorf(command.CodeTooManyItems, "the answer would have more than %d MiB: name fewer items at once", maxAnswer>>20)
	}
	c.settled = true
}
