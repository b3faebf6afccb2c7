package upgrade

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/subscription"
	"github.com/dapple-catalogue/dapple/command"
)

// countExpiredDIDs counts the DIDs whose lifetime has passed. The first release stores lifetimes but never deletes
// expired DIDs.
func (s *survey) countExpiredDIDs() ([]Effect, error) {
	e := Effect{Setting: "lifetime", Action: "the leader removes DIDs whose lifetime has passed; the files in a removed collection stay"}
	err := s.scanRecords(&e, []byte{kv.TableMetadata}, s.looks, func(key, value []byte) error {
		meta, err := did.ParseMetadata(value)
		if err != nil {
			return err
		}
		if at, found, err := did.ExpiryOf(meta); err != nil || !found || at > s.now {
			return err
		}
		ref, err := kv.ParseRef(key[1:])
		if err != nil {
			return err
		}
		d, found, err := did.Load(s.v, ref)
		switch {
		case err != nil || !found:
		case d.Type == command.TypeFile:
			e.Files, e.Bytes = e.Files+1, e.Bytes+d.Bytes
		default:
			e.Records++
		}
		return err
	})
	return dropEmptyEffects(e), err
}

// pastPerDID is the number of entries that the rule history of one DID keeps since feature level 9.
const pastPerDID = 100

// historyCutoff returns the time before which history records, such as those of past rules, will be deleted after
// the upgrade. It uses the default retention period, because that setting cannot be changed below feature level 9.
func (s *survey) historyCutoff() int64 { return s.now - catalogue.DefaultHistory.Microseconds() }

// countOldRuleHistory counts the entries of the rule history that will be deleted after the upgrade, because they
// are too old or their DID has too many.
func (s *survey) countOldRuleHistory() ([]Effect, error) {
	e := Effect{Setting: catalogue.SettingHistory, Action: fmt.Sprintf("the history of rules loses entries after 90 days, and beyond %d per DID", pastPerDID)}
	var (
		last  []byte
		young int
	)
	err := s.scanRecords(&e, []byte{kv.TableRuleHistory}, s.looks, func(key, value []byte) error {
		past, err := rule.ParsePast(key, value)
		if err != nil {
			return err
		}
		_, rest, err := kv.ParseRef0(key[1:])
		if of := key[:len(key)-len(rest)]; !bytes.Equal(of, last) {
			last, young = append(last[:0], of...), 0
		}
		if past.At >= s.historyCutoff() {
			young++
		}
		if past.At < s.historyCutoff() || young > pastPerDID {
			e.Records++
		}
		return err
	})
	return dropEmptyEffects(e), err
}

// countOldDeclarations counts the records about suspicious, recovered and lost replicas that will be deleted after
// the upgrade because of their age.
func (s *survey) countOldDeclarations() ([]Effect, error) {
	e := Effect{Setting: catalogue.SettingHistory, Action: "declarations about suspicious, recovered and lost replicas are deleted after 90 days"}
	err := s.scanRecords(&e, []byte{kv.TableBadReplica}, s.looks, func(_, value []byte) error {
		r, err := did.ParseBadReplica(value)
		if err == nil && r.Updated < s.historyCutoff() && r.State != command.BadStateBad && r.State != command.BadStateTemporarilyUnavailable {
			e.Records++
		}
		return err
	})
	return dropEmptyEffects(e), err
}

// listWidenedSubscriptions lists the active subscriptions that match more DIDs from feature level 9 on, because their
// filter then also matches a metadata field that is not set.
func (s *survey) listWidenedSubscriptions() (found []Effect, err error) {
	for one, err := range subscription.All(s.v) {
		if err != nil {
			return nil, err
		}
		keys := subscription.MatchesUnset(one.Filter)
		if len(keys) == 0 || !one.Active(s.now) {
			continue
		}
		owner, err := kv.AccountName(s.v, one.Account)
		if err != nil {
			return nil, err
		}
		found = append(found, Effect{
			Setting: "subscription " + owner + "/" + one.Name,
			Action:  "new collections without " + strings.Join(keys, " or ") + " get rules too, because the filter matches None",
		})
	}
	return found, nil
}

// countStrangerLocks counts the files whose replicas are locked only by rules of accounts that may not delete them.
// Such a file still loses its last copy when those rules are deleted, because the upgrade's protection against that
// covers only locks that are created after the upgrade.
func (s *survey) countStrangerLocks() ([]Effect, error) {
	e := Effect{Setting: "rules of other accounts", Action: "these files still lose their last copy when the rules end, " +
		"although the accounts may not delete them; add a rule of the owner"}
	var locks rule.StrangerLocks
	var file did.DID
	err := s.scanRecords(&e, []byte{kv.TableDID}, s.looks, func(key, record []byte) error {
		ref, err := kv.ParseRef(key[1:])
		if err = cmp.Or(err, did.ParseRecordInto(&file, record)); err != nil {
			return err
		}
		kept, err := locks.KeepAlone(s.v, ref, &file)
		if kept {
			e.Files, e.Bytes = e.Files+1, e.Bytes+file.Bytes
		}
		return err
	})
	return dropEmptyEffects(e), err
}
