package invariants

import (
	"bytes"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

// checkTransfer checks the record of a transfer request. Either a rule must be waiting for the copy, or a mover
// must still be making it.
func (c *invariants) checkTransfer(key, value []byte) {
	r := mustGet(transfer.ParseRecord(append([]byte{kv.TableTransfer}, key...), value))
	requireCanonical(value, transfer.AppendRecord(nil, r))
	if r.IsUnwanted() {
		require(r.Running, "no rule wants the copy at RSE %d, and no mover makes it", r.RSE)
	} else {
		c.checkWantedCopy(r)
	}
	counted := string(r.CountsKey())
	if c.transfers[counted] == nil {
		c.transfers[counted] = &transfer.Counts{}
	}
	*c.transfers[counted].Of(r)++
	for _, key := range r.RunningKeys() {
		c.running[string(key)]++
	}
	c.requireValue(r.QueueKey(), nil, "the place in the queue")
}

func (c *invariants) checkWantedCopy(r *transfer.Request) {
	d, found := mustGet2(did.Load(c.v, r.File))
	require(found, "the file does not exist")
	i, found := d.Replica(r.RSE)
	found = found && d.Replicas[i].State == command.StateCopying && len(d.Replicas[i].Locks) > 0
	require(found, "no rule waits for a copy of the file at RSE %d: %+v", r.RSE, d.Replicas)
}

// checkTransferQueue checks that an entry in an RSE's transfer queue belongs to an existing transfer request.
func (c *invariants) checkTransferQueue(key, value []byte) {
	at, file := parseQueueKey(key)
	r, found := mustGet2(transfer.Load(c.v, file, at))
	require(found && bytes.Equal(r.QueueKey()[1:], key), "no request is there")
	requireCanonical(value, nil)
}

// checkActivityQueue checks that an entry in the transfer queue of an activity (a category of transfers) belongs
// to an existing transfer request.
func (c *invariants) checkActivityQueue(key, value []byte) {
	at, rest := mustGet2(kv.ParseID(key))
	if len(rest) < 17 {
		must(kv.ErrKey)
	}
	r, found := mustGet2(transfer.Load(c.v, mustGet(kv.ParseRef(rest[17:])), at))
	require(found && bytes.Equal(r.QueueKey(), append([]byte{kv.TableActivityQueue}, key...)), "no request is there")
	requireCanonical(value, nil)
}

// checkCopyLease checks that an entry in the index of movers' leases on copy jobs belongs to a transfer request
// that is in progress.
func (c *invariants) checkCopyLease(key, value []byte) {
	at, file, err := transfer.ParseLease(key)
	must(err)
	r, found := mustGet2(transfer.LoadAny(c.v, file, at))
	require(found && bytes.Equal(r.QueueKey(), append([]byte{kv.TableCopyLease}, key...)), "no copy runs")
	requireCanonical(value, nil)
}

// checkRunningCopies checks that a stored counter of running transfers equals the number that this check has
// counted from the transfer requests.
func (c *invariants) checkRunningCopies(key, value []byte) {
	whole := string(append([]byte{kv.TableRunning}, key...))
	stored := mustParse(value, transfer.ParseRunning, transfer.AppendRunning)
	recounted := c.running[whole]
	delete(c.running, whole)
	require(recounted == stored.Copies && stored != transfer.Running{}, "%d copies run, recounted %d", stored.Copies, recounted)
}

func (c *invariants) checkTransferCount(key, value []byte) {
	at := string(append([]byte{kv.TableTransferCount}, key...))
	stored := mustParse(value, transfer.ParseCounts, transfer.AppendCounts)
	recounted := c.transfers[at]
	delete(c.transfers, at)
	require(recounted != nil && *recounted == stored, "%+v requests, recounted %+v", stored, recounted)
}

// checkTry checks the record of a finished transfer attempt, or an RSE's totals of such attempts. If an RSE has
// totals, the record of its latest attempt must exist too.
func (c *invariants) checkTry(key, value []byte) {
	whole := append([]byte{kv.TableTry}, key...)
	if len(key) == 5 {
		at, _ := mustGet2(kv.ParseID(key))
		totals := mustGet(transfer.ParseTotals(value))
		requireCanonical(value, transfer.AppendTotals(nil, &totals))
		require(key[4] == 1 || totals.Failed.Sum() == totals.Tries, "%d failures, by cause %d", totals.Tries, totals.Failed)
		for last, err := range transfer.Tries(c.v, at, key[4] == 1) {
			require(err == nil && last != nil, "the last try is missing: %v", err)
			return
		}
		require(false, "no try was counted")
	}
	t := mustGet(transfer.ParseTry(whole, value))
	requireCanonical(value, transfer.AppendTry(nil, t))
	mustGet(rse.ByID(c.v, t.RSE))
	mustGet(kv.ScopeName(c.v, t.File.Scope))
}

func (c *invariants) checkLinkLoad(key, value []byte) {
	require(len(key) == 9, "the key has %d bytes", len(key))
	period, loads, err := transfer.ParseLoads(value)
	require(err == nil && len(loads) > 0, "no tries: %v", err)
	requireCanonical(value, transfer.AppendLoads(nil, period, loads))
}

func (c *invariants) checkMover(key, value []byte) {
	// A key of 20 bytes is a mover's id (16 bytes) and an RSE's number (4 bytes). Its record holds the mover's
	// position in that RSE's transfer queues, so the mover's own record must exist.
	if len(key) == 20 {
		_, found := mustGet2(c.v.Get(append([]byte{kv.TableMover}, key[:16]...)))
		require(found, "the place belongs to no mover")
		return
	}
	m := mustParse(value, transfer.ParseMover, transfer.AppendMover)
	require(bytes.Equal(transfer.MoverKey(m)[1:], key), "the key is that of another mover")
}

// reportMissingTransferCounts reports waiting and running copies for which no counter record is stored.
func (c *invariants) reportMissingTransferCounts() {
	for at := range c.transfers {
		c.found = append(c.found, newViolation("copies wait and have no counts: key %q", at))
	}
	for at := range c.running {
		c.found = append(c.found, newViolation("copies run and are not counted: key %q", at))
	}
}

func (c *invariants) checkCopyLimit(key, value []byte) {
	l := mustGet(transfer.ParseLimit(append([]byte{kv.TableCopyLimit}, key...), value))
	requireCanonical(value, transfer.AppendLimit(nil, l))
}
