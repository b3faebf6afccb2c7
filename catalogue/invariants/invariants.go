package invariants

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/internal/metaindex"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/transfer"
)

// maxViolations is the maximum number of violations that one check reports.
const maxViolations = 20

// Check scans the whole catalogue and checks that every record is canonical and agrees
// with its indexes, counters and totals. It returns nil or the violations that it has found, at
// most 20. It reads every key several times: it is meant for tests and for operators who suspect a
// damaged store.
func Check(v kv.View) error {
	c := &invariants{
		v: newView(v), tallies: map[uint32]*rse.Counters{}, locks: map[uint64]*lockTally{}, used: map[[2]uint32]rse.Tally{},
		transfers: map[string]*transfer.Counts{}, running: map[string]uint64{}, turns: map[string]bool{},
	}
	var err error
	if _, c.now, err = kv.Clock(v); err != nil {
		return err
	}
	if c.index, err = metaindex.NewCheck(c.v, did.TermsOf); err != nil {
		return err
	}
	if err := c.findRules(); err != nil {
		return err
	}
	for _, table := range [...]struct {
		table byte
		check func(key, value []byte)
	}{
		{kv.TableAnswer, c.answer},
		{kv.TableAnswerExpiry, c.answerExpiry},
		{kv.TableIdentity, c.identity},
		{kv.TableAccountAttr, c.accountAttribute},
		{kv.TableQuarantine, c.quarantined},
		{kv.TableJoinToken, c.joinToken},
		{kv.TableBadPFN, c.badPFN},
		{kv.TableScope, c.scope},
		{kv.TableScopeID, c.scopeID},
		{kv.TableAccount, c.account},
		{kv.TableAccountID, c.accountID},
		{kv.TableRSE, c.rse},
		{kv.TableRSEName, c.rseName},
		{kv.TableRSEDistance, c.distance},
		{kv.TableRSEUsage, c.usage},
		{kv.TableRSELimit, c.limit},
		{kv.TableRSESpace, c.space},
		{kv.TableDID, c.did},
		{kv.TableCollection, c.indexedCollection},
		{kv.TableMetadata, c.metadata},
		{kv.TableMetadataIndex, c.indexEntry},
		{kv.TableIndexQueue, c.indexChunk},
		{kv.TableAttachment, c.attachment},
		{kv.TableParent, c.parent},
		{kv.TableConstituent, c.constituent},
		{kv.TableArchive, c.archive},
		{kv.TableRSEPath, c.rsePath},
		{kv.TablePlainPath, c.plainPath},
		{kv.TableRSECounter, c.counter},
		{kv.TableRSEHistory, c.counterHistory},
		{kv.TableBadReplica, c.badReplica},
		{kv.TableBadState, c.badState},
		{kv.TableExpiry, c.expiry},
		{kv.TableUpload, c.upload},
		{kv.TableBadSince, c.badSince},
		{kv.TableClaimed, c.claimed},
		{kv.TableClaims, c.accountClaims},
		{kv.TableEnd, c.end},
		{kv.TableEnded, c.ended},
		{kv.TableEndedChild, c.endedChild},
		{kv.TableEndedParent, c.endedParent},
		{kv.TableEndedAt, c.endedAt},
		{kv.TableEnding, c.ending},
		{kv.TableFileStep, c.fileStep},
		{kv.TableSubscription, c.subscription},
		{kv.TableUnmatched, c.unmatched},
		{kv.TableEdited, c.edited},
		{kv.TableRuleID, c.ruleID},
		{kv.TableDIDRule, c.didRule},
		{kv.TableRuleEnd, c.ruleEnd},
		{kv.TableRuleWake, c.ruleWake},
		{kv.TableDatasetLock, c.datasetLock},
		{kv.TableTurn, c.turn},
		{kv.TableWaitingRule, c.waitingRule},
		{kv.TableUnsettled, c.unsettled}, // after the turns
		{kv.TableRule, c.ruleRecord},     // after everything that counts locks
		{kv.TableRuleHistory, c.ruleHistory},
		{kv.TableTransfer, c.transfer},
		{kv.TableTransferQueue, c.transferQueue},
		{kv.TableTransferCount, c.transferCount},
		{kv.TableActivityQueue, c.activityQueue},
		{kv.TableCopyLease, c.copyLease},
		{kv.TableRunning, c.runningCopies},
		{kv.TableCopyLimit, c.copyLimit},
		{kv.TableTry, c.try},
		{kv.TableLinkLoad, c.linkLoad},
		{kv.TableMover, c.mover},
		{kv.TableObsolete, c.obsolete},
		{kv.TableTraffic, c.traffic},
		{kv.TableAccountUsage, c.accountUsage},
		{kv.TableLocalLimit, c.localLimit},
		{kv.TableGlobalLimit, c.globalLimit},
		{kv.TableUsageHistory, c.usageHistory},
		{kv.TableChange, c.change},
		{kv.TableTrash, c.trashEntry},
		{kv.TableTrashAge, c.trashIndex(kv.TableTrashAge)},
		{kv.TableTrashDue, c.trashIndex(kv.TableTrashDue)},
		{kv.TableTrashName, c.trashIndex(kv.TableTrashName)},
		{kv.TableTrashPath, c.trashIndex(kv.TableTrashPath)},
		{kv.TableTrashSize, c.trashSize},
		{kv.TableTrashSnapshot, c.trashSnapshot},
	} {
		if err := c.scan(table.table, table.check); err != nil {
			return err
		}
	}
	c.missingCounters()
	c.missingUsage()
	c.missingClaims()
	c.missingTransferCounts()
	return errors.Join(c.found...)
}

type invariants struct {
	v       kv.View
	now     int64                        // the log time, 0 in a store without one
	tallies map[uint32]*rse.Counters     // recounted, by RSE
	changes struct{ last, total uint64 } // of the feed's records so far
	found   []error
	index   *metaindex.Check

	ruling  bool                     // there are rules
	settled bool                     // no command has left locks to settle
	locks   map[uint64]*lockTally    // recounted, by rule
	used    map[[2]uint32]rse.Tally  // recounted, by account and RSE
	claims  map[[2]uint32]rse.Claims // recounted, by account and RSE

	transfers map[string]*transfer.Counts // recounted, by key
	running   map[string]uint64           // copies, by key

	turning bool            // all unsettled entries have turns
	turns   map[string]bool // what has turns, by the key in kv.TableUnsettled
}

var errEnough = errors.New("enough violations")

// scan checks every record of a table. Records that do not parse count as violations, so that one
// does not hide the others.
func (c *invariants) scan(table byte, check func(key, value []byte)) error {
	low := []byte{table}
	err := c.v.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (bool, error) {
		key, value = bytes.Clone(key), bytes.Clone(value)
		err := attempt(func() { check(key[1:], value) })
		var broken *violation
		switch {
		case err == nil:
			return true, nil
		case errors.As(err, &broken), errors.Is(err, kv.ErrRecord), errors.Is(err, kv.ErrKey):
			c.found = append(c.found, fmt.Errorf("table %#02x, key %q: %w", table, key[1:], err))
		default:
			return false, err
		}
		if len(c.found) >= maxViolations {
			return false, errEnough
		}
		return true, nil
	})
	if errors.Is(err, errEnough) {
		return errors.Join(c.found...)
	}
	return err
}

func (c *invariants) scope(key, value []byte) {
	s := get(account.ParseScope(string(key), value))
	same(value, account.AppendScope(nil, s))
	checkName("scope", s.Name)
	_, found := get2(account.Find(c.v, s.Account))
	require(found, "account %q does not exist", s.Account)
	c.holds(kv.IDKey(kv.TableScopeID, s.ID), key, "the index by number")
}

func (c *invariants) scopeID(key, value []byte) {
	id, _ := get2(kv.ParseID(key))
	s, err := account.GetScope(c.v, string(value))
	require(err == nil && s.ID == id, "scope %q does not have this number: %v", value, err)
}

func (c *invariants) account(key, value []byte) {
	a := get(account.ParseRecord(string(key), value))
	same(value, account.AppendRecord(nil, a))
	checkName("account", a.Name)
	c.holds(kv.IDKey(kv.TableAccountID, a.ID), key, "the index by number")
}

func (c *invariants) accountID(key, value []byte) {
	id, _ := get2(kv.ParseID(key))
	a, err := account.Get(c.v, string(value))
	require(err == nil && a.ID == id, "account %q does not have this number: %v", value, err)
}

// answer checks that a stored answer is in the index of expiries.
func (c *invariants) answer(key, value []byte) {
	a := parsed(value, account.ParseAnswer, account.AppendAnswer)
	place := append([]byte{kv.TableAnswer}, key...)
	c.holds(account.OnceExpiryKey(a.Expires, place), nil, "the index of expiries of answers")
}

// answerExpiry checks that the index of expiries refers to an answer that expires at that time.
func (c *invariants) answerExpiry(key, value []byte) {
	at, rest := get2(kv.ParseNumber(key))
	b, found := get2(c.v.Get(append([]byte{kv.TableAnswer}, rest...)))
	a, err := account.ParseAnswer(bytes.Clone(b))
	require(found && err == nil && uint64(a.Expires) == at, "no answer expires at %d", at)
	same(value, nil)
}

// change checks a record of the feed: it is canonical, its events follow those of the record
// before, and its size is counted.
func (c *invariants) change(key, value []byte) {
	whole := append([]byte{kv.TableChange}, key...)
	record := get(changes.OpenRecord(whole, value))
	feed := get(changes.GetFeed(c.v))
	last, total := c.changes.last, c.changes.total
	c.changes.last, c.changes.total = record.Last, record.Total+changes.RecordSize(whole, value)
	require(record.First() > last, "it begins with revision %d, the one before ends with %d", record.First(), last)
	require(record.Last > feed.Through, "it is older than revision %d, up to which the feed has been trimmed", feed.Through)
	require(last == 0 || record.Total == total, "%d bytes come before it, not %d", total, record.Total)
	require(c.changes.total <= feed.Total, "the feed has %d bytes, not %d", c.changes.total, feed.Total)
	require(bytes.Equal(get(record.Encode()), value), "the encoding is not canonical")
}
