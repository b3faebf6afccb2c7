package invariants

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/metaindex"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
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
		{kv.TableAnswer, c.checkAnswer},
		{kv.TableAnswerExpiry, c.checkAnswerExpiry},
		{kv.TableIdentity, c.checkIdentity},
		{kv.TableAPIKey, c.checkAPIKey},
		{kv.TableAccountAttr, c.checkAccountAttribute},
		{kv.TableQuarantine, c.checkQuarantined},
		{kv.TableJoinToken, c.checkJoinToken},
		{kv.TableBadPFN, c.checkBadPFN},
		{kv.TableScope, c.checkScope},
		{kv.TableScopeID, c.checkScopeID},
		{kv.TableAccount, c.checkAccount},
		{kv.TableAccountID, c.checkAccountID},
		{kv.TableRSE, c.checkRSE},
		{kv.TableRSEName, c.checkRSEName},
		{kv.TableRSEDistance, c.checkDistance},
		{kv.TableRSEUsage, c.checkUsage},
		{kv.TableRSELimit, c.checkLimit},
		{kv.TableRSESpace, c.checkSpace},
		{kv.TableDID, c.checkDID},
		{kv.TableCollection, c.checkIndexedCollection},
		{kv.TableMetadata, c.checkMetadata},
		{kv.TableMetadataIndex, c.checkIndexEntry},
		{kv.TableIndexQueue, c.checkIndexChunk},
		{kv.TableAttachment, c.checkAttachment},
		{kv.TableParent, c.checkParent},
		{kv.TableConstituent, c.checkConstituent},
		{kv.TableArchive, c.checkArchive},
		{kv.TableRSEFile, c.rseIndexCheck(kv.TableRSEFile)},
		{kv.TableRSERun, c.rseIndexCheck(kv.TableRSERun)},
		{kv.TableRSEPath, c.checkRSEPath},
		{kv.TablePlainPath, c.checkPlainPath},
		{kv.TableRSECounter, c.checkCounter},
		{kv.TableRSEHistory, c.checkCounterHistory},
		{kv.TableBadReplica, c.checkBadReplica},
		{kv.TableBadState, c.checkBadState},
		{kv.TableExpiry, c.checkExpiry},
		{kv.TableUpload, c.checkUpload},
		{kv.TableBadSince, c.checkBadSince},
		{kv.TableLostChild, c.checkLostChild},
		{kv.TableClaimed, c.checkClaimed},
		{kv.TableClaims, c.checkAccountClaims},
		{kv.TableEnd, c.checkExpiryIndex},
		{kv.TableEnded, c.checkEndedRecord},
		{kv.TableEndedChild, c.checkEndedChild},
		{kv.TableEndedParent, c.checkEndedParent},
		{kv.TableEndedAt, c.checkEndedAt},
		{kv.TableEnding, c.checkEndingMark},
		{kv.TableFileStep, c.checkFileStep},
		{kv.TableSubscription, c.checkSubscription},
		{kv.TableUnmatched, c.checkUnmatched},
		{kv.TableEdited, c.checkEdited},
		{kv.TableRuleID, c.checkRuleID},
		{kv.TableDIDRule, c.checkDIDRule},
		{kv.TableRuleEnd, c.checkRuleEnd},
		{kv.TableRuleWake, c.checkRuleWake},
		{kv.TableRuleIndex, c.checkRuleIndex},
		{kv.TableDatasetLock, c.checkDatasetLock},
		{kv.TableDatasetLock, c.checkLockIndexed},
		{kv.TableRSELock, c.checkRSELock},
		{kv.TableRSERule, c.checkRSERule},
		{kv.TableTurn, c.checkTurn},
		{kv.TableWaitingRule, c.checkWaitingRule},
		// The DIDs with pending updates of locks are compared with the schedule of those updates (kv.TableTurn), so
		// the schedule must be checked first.
		{kv.TableUnsettled, c.checkUnsettled},
		// A rule's lock counters are compared with the locks that the earlier checks have counted, so this comes
		// after them.
		{kv.TableRule, c.checkRuleRecord},
		{kv.TableRuleHistory, c.checkRuleHistory},
		{kv.TableTransfer, c.checkTransfer},
		{kv.TableTransferQueue, c.checkTransferQueue},
		{kv.TableTransferCount, c.checkTransferCount},
		{kv.TableActivityQueue, c.checkActivityQueue},
		{kv.TableCopyLease, c.checkCopyLease},
		{kv.TableRunning, c.checkRunningCopies},
		{kv.TableCopyLimit, c.checkCopyLimit},
		{kv.TableTry, c.checkTry},
		{kv.TableLinkLoad, c.checkLinkLoad},
		{kv.TableMover, c.checkMover},
		{kv.TableObsolete, c.checkObsolete},
		{kv.TableTraffic, c.checkTraffic},
		{kv.TableAccountUsage, c.checkAccountUsage},
		{kv.TableLocalLimit, c.checkLocalLimit},
		{kv.TableGlobalLimit, c.checkGlobalLimit},
		{kv.TableUsageHistory, c.checkUsageHistory},
		{kv.TableChange, c.checkChange},
		{kv.TableTrash, c.checkTrashEntry},
		{kv.TableTrashAge, c.trashIndexCheck(kv.TableTrashAge)},
		{kv.TableTrashDue, c.trashIndexCheck(kv.TableTrashDue)},
		{kv.TableTrashName, c.trashIndexCheck(kv.TableTrashName)},
		{kv.TableTrashPath, c.trashIndexCheck(kv.TableTrashPath)},
		{kv.TableTrashWithdrawn, c.checkWithdrawnIndex},
		{kv.TableTrashDeliberate, c.checkDeliberateIndex},
		{kv.TableTrashDataset, c.checkFormerDatasetIndex},
		{kv.TableTrashGUID, c.checkGUIDIndex},
		{kv.TableTrashSearch, c.trashIndexCheck(kv.TableTrashSearch)},
		{kv.TableTrashSize, c.checkTrashSize},
		{kv.TableTrashSnapshot, c.checkTrashSnapshot},
	} {
		if err := c.scanTable(table.table, table.check); err != nil {
			return err
		}
	}
	c.reportMissingCounters()
	c.reportMissingUsage()
	c.reportMissingClaims()
	c.reportMissingTransferCounts()
	return errors.Join(c.found...)
}

type invariants struct {
	v       kv.View
	now     int64                        // the log time, or 0 if the store has no clock yet
	tallies map[uint32]*rse.Counters     // replica counters recomputed from the DID records, by RSE number
	changes struct{ last, total uint64 } // last revision and total bytes of the feed's records checked so far
	found   []error
	index   *metaindex.Check

	hasRules bool                     // set if the catalogue has any rule
	settled  bool                     // set if no work on locks is pending, so locks must match the rules
	locks    map[uint64]*lockTally    // locks counted from the DID records, by rule number
	used     map[[2]uint32]rse.Tally  // locked files and bytes recomputed from the DID records, by account and RSE
	claims   map[[2]uint32]rse.Claims // recounted bytes of replicas that no rule locks or no mover has verified, by account and RSE

	transfers map[string]*transfer.Counts // counts recomputed from the transfer requests, by the key of their counter record
	running   map[string]uint64           // transfers in progress, recounted from the transfer requests, by counter key

	// allHaveTurns is set if every DID whose rule locks still await an update must appear in kv.TableTurn, the
	// round-robin schedule of those updates.
	allHaveTurns bool
	// turns holds the DIDs that were found in kv.TableTurn, the round-robin schedule of pending updates of rule
	// locks.
	turns map[string]bool
}

var errEnough = errors.New("enough violations")

// scanTable checks every record of a table. Records that do not parse count as violations, so that one
// does not hide the others.
func (c *invariants) scanTable(table byte, check func(key, value []byte)) error {
	low := []byte{table}
	err := c.v.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (bool, error) {
		key, value = bytes.Clone(key), bytes.Clone(value)
		err := runCheck(func() { check(key[1:], value) })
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

func (c *invariants) checkScope(key, value []byte) {
	s := mustGet(account.ParseScope(string(key), value))
	requireCanonical(value, account.AppendScope(nil, s))
	checkName("scope", s.Name)
	_, found := mustGet2(account.Find(c.v, s.Account))
	require(found, "account %q does not exist", s.Account)
	c.requireValue(kv.IDKey(kv.TableScopeID, s.ID), key, "the index by number")
}

func (c *invariants) checkScopeID(key, value []byte) {
	id, _ := mustGet2(kv.ParseID(key))
	s, err := account.GetScope(c.v, string(value))
	require(err == nil && s.ID == id, "scope %q does not have this number: %v", value, err)
}

func (c *invariants) checkAccount(key, value []byte) {
	a := mustGet(account.ParseRecord(string(key), value))
	requireCanonical(value, account.AppendRecord(nil, a))
	checkName("account", a.Name)
	c.requireValue(kv.IDKey(kv.TableAccountID, a.ID), key, "the index by number")
}

func (c *invariants) checkAccountID(key, value []byte) {
	id, _ := mustGet2(kv.ParseID(key))
	a, err := account.Get(c.v, string(value))
	require(err == nil && a.ID == id, "account %q does not have this number: %v", value, err)
}

// checkAnswer checks that the stored response to a request with an idempotency key is in the index of expiry times.
func (c *invariants) checkAnswer(key, value []byte) {
	a := mustParse(value, account.ParseAnswer, account.AppendAnswer)
	place := append([]byte{kv.TableAnswer}, key...)
	c.requireValue(account.OnceExpiryKey(a.Expires, place), nil, "the index of expiries of answers")
}

// checkAnswerExpiry checks that an entry in kv.TableAnswerExpiry refers to a stored idempotent response that
// expires at the entry's time.
func (c *invariants) checkAnswerExpiry(key, value []byte) {
	at, rest := mustGet2(kv.ParseNumber(key))
	b, found := mustGet2(c.v.Get(append([]byte{kv.TableAnswer}, rest...)))
	a, err := account.ParseAnswer(bytes.Clone(b))
	require(found && err == nil && uint64(a.Expires) == at, "no answer expires at %d", at)
	requireCanonical(value, nil)
}

// checkChange checks a record of the change feed: its encoding is canonical, its revisions come after those of the
// previous record, and the feed's running total of bytes includes its size.
func (c *invariants) checkChange(key, value []byte) {
	whole := append([]byte{kv.TableChange}, key...)
	record := mustGet(changes.OpenRecord(whole, value))
	feed := mustGet(changes.GetFeed(c.v))
	last, total := c.changes.last, c.changes.total
	c.changes.last, c.changes.total = record.Last, record.Total+changes.RecordSize(whole, value)
	require(record.First() > last, "it begins with revision %d, the one before ends with %d", record.First(), last)
	require(record.Last > feed.Through, "it is older than revision %d, up to which the feed has been trimmed", feed.Through)
	require(last == 0 || record.Total == total, "%d bytes come before it, not %d", total, record.Total)
	require(c.changes.total <= feed.Total, "the feed has %d bytes, not %d", c.changes.total, feed.Total)
	require(bytes.Equal(mustGet(record.Encode()), value), "the encoding is not canonical")
}
