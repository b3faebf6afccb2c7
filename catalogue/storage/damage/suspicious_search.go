package damage

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// recoveryExpression selects the RSEs whose suspicious replicas are declared bad, as in Rucio's replica-recoverer.
	recoveryExpression = "enable_suspicious_file_recovery=true"
	// attributeReports is the RSE attribute with the number of reports after which a replica is declared bad.
	attributeReports = rseattr.SuspiciousReports
	defaultReports   = 5
	// searchLooks is the maximum number of declarations (reports that a replica is bad or suspicious) that one call
	// of Search.Next examines.
	searchLooks = 10_000
	// longestReason is the maximum number of characters of the last suspicion report's reason that are quoted when a
	// replica is declared bad.
	longestReason = 150
)

// Search finds replicas that were reported as suspicious often enough to be declared bad. It holds the position
// of its scan, so the leader reuses one Search for all calls of Next.
type Search struct {
	// from is the store key at which the next scan of the reports of bad and suspicious replicas resumes.
	from  []byte
	looks int
}

// Next returns a command that declares the next replica bad that clients have reported as suspicious often enough.
// now is in microseconds. Next returns nil if it finds no such replica after examining about searchLooks reports.
// The following call resumes the scan there.
func (s *Search) Next(v kv.View, now int64) (*command.DeclareDamaged, error) {
	if able, err := kv.Reached(v, kv.Level9); err != nil || !able {
		return nil, err
	}
	elements, err := rse.ResolveExpression(v, recoveryExpression)
	if command.CodeOf(err) == command.CodeInvalidRSEExpression { // the expression matches no RSE
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	elements = slices.SortedFunc(slices.Values(elements), func(a, b *rse.RSE) int { return cmp.Compare(a.ID, b.ID) })
	s.looks = searchLooks
	for _, element := range elements {
		if next, err := s.searchRSE(v, element, now); err != nil || next != nil || s.looks <= 0 {
			return next, err
		}
	}
	s.from = nil
	return nil, nil
}

// searchRSE returns a command that declares a replica at one RSE bad, if clients have reported one as suspicious
// often enough. It stops only between two replicas, so that all reports about a replica are counted together.
func (s *Search) searchRSE(v kv.View, element *rse.RSE, now int64) (*command.DeclareDamaged, error) {
	low := kv.IDKey(kv.TableBadReplica, element.ID)
	high := kv.PrefixEnd(low)
	if bytes.Compare(s.from, high) >= 0 {
		return nil, nil
	}
	if bytes.Compare(s.from, low) > 0 {
		low = s.from
	}
	first, err := kv.FirstReport(v)
	if err != nil {
		return nil, err
	}
	var one suspect
	for d, err := range kv.Records(v, low, high, did.ParseDeclaration) {
		if err != nil {
			return nil, err
		}
		if d.Ref != one.ref {
			next, err := one.decideDeclaration(v, element, now)
			if err != nil || next != nil || s.looks <= 0 {
				s.from = did.BadReplicaPrefix(element.ID, d.Ref)
				return next, err
			}
			one = suspect{ref: d.Ref}
		}
		s.looks--
		if d.Revision >= first {
			one.Count(&d.BadReplica, now)
		}
	}
	s.from = high
	return one.decideDeclaration(v, element, now)
}

// suspect is a replica with the clients' reports that call it suspicious.
type suspect struct {
	did.Suspicion
	ref kv.Ref
}

// decideDeclaration returns the command that declares the replica bad, or nil if the replica must not
// be declared now.
func (s *suspect) decideDeclaration(v kv.View, element *rse.RSE, now int64) (*command.DeclareDamaged, error) {
	needed := positiveAttribute(element, attributeReports, defaultReports)
	if s.Reports < needed {
		return nil, nil
	}
	hour, err := loadHour(v, now, element)
	if err != nil || hour.left == 0 {
		return nil, err
	}
	file, found, err := did.Load(v, s.ref)
	if err != nil || !found {
		return nil, err
	}
	i, found := file.Replica(element.ID)
	if !found || file.Replicas[i].State != command.StateAvailable || file.Replicas[i].Changed {
		return nil, nil
	}
	looks := math.MaxInt
	own, err := did.SuspicionOf(v, s.ref, &file.Replicas[i], now, &looks)
	if err != nil || own.Reports < needed {
		// Do not declare the replica bad. Too few of the suspicion reports concern this replica: the others are about
		// an earlier replica of the file at this RSE.
		return nil, err
	}
	if witnesses, err := countReports(v, element, s.ref, file, now); err != nil || witnesses < needed {
		return nil, err
	}
	others := did.CopySearch{View: v, Now: now, Trusts: did.Unsuspected, Looks: otherLooks}
	if other, err := others.HasOther(s.ref, file, element.ID); err != nil || !other {
		return nil, err
	}
	name, err := did.NameOf(v, kv.ScopeNames{}, s.ref)
	if err != nil {
		return nil, err
	}
	last := []rune(own.Last)
	return &command.DeclareDamaged{
		Rse: element.Name, Scope: name.Scope, Name: name.Name, Version: file.Replicas[i].Revision,
		Reason: fmt.Sprintf(command.ReasonReported+"%d times as suspicious, the last time: %s", own.Reports, string(last[:min(len(last), longestReason)])),
	}, nil
}

// countReports returns how many reports call a replica suspicious. It counts every report of an account that is trusted at the
// RSE or owns the file or its scope, but only one report per other account. Below feature level 10, it counts all reports.
// An I/O error says nothing about the content, so its report never counts.
func countReports(v kv.View, element *rse.RSE, ref kv.Ref, file *did.DID, now int64) (uint64, error) {
	var (
		counted   did.Suspicion
		strangers = map[uint32]bool{}
	)
	i, _ := file.Replica(element.ID)
	for d, err := range did.Declarations(v, did.BadReplicaPrefix(element.ID, ref)) {
		if err != nil {
			return 0, err
		}
		refuted := file.Replicas[i].Verified != 0 && d.Created <= file.Replicas[i].Verified
		if refuted || d.Created < file.Replicas[i].Created || d.State == command.BadStateSuspicious && strangers[d.Account] {
			continue
		}
		if d.State == command.BadStateSuspicious && command.IsFindingReason(d.Reason) && command.IsUnreadable(d.Reason) {
			continue
		}
		// An untrusted account can report a replica as suspicious only once: strangers lists those that have. If
		// the count of reports is 0 after the declaration d, because d has expired or cancels the earlier reports,
		// let those accounts count again.
		if counted.Count(&d.BadReplica, now); counted.Reports == 0 {
			clear(strangers)
			continue
		}
		vouches, err := custody.MayVouch(v, d.Account, element, ref, file)
		if err != nil {
			return 0, err
		}
		strangers[d.Account] = !vouches
	}
	return counted.Reports, nil
}
