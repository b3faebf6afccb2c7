package rule

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Rule is a replication rule.
type Rule struct {
	// Number names the rule in keys and locks. ID identifies it to clients.
	Number uint64
	ID     [16]byte
	// DID is the DID that the rule replicates, and Type is that DID's type.
	DID  kv.Ref
	Type command.DIDType
	// Account is the number of the account that owns the rule.
	Account  uint32
	State    command.RuleState
	Grouping command.RuleGrouping
	// Notification is Rucio's letter for when to send the account messages about the rule: Y (yes), N (no), C
	// (when the rule is OK and its dataset is closed) or P (on progress).
	Notification byte
	// Locked keeps the rule from expiring or being deleted. PurgeReplicas lets its replicas be deleted as soon as it ends.
	Locked, PurgeReplicas                                  bool
	IgnoreAvailability, IgnoreAccountLimit, SplitContainer bool
	// Ending is set once the rule is being removed. Its locks are released, over several commands if there are many.
	Ending bool
	// Applied is set once the rule has made its first complete pass over the files below its DID.
	Applied bool
	// Unmet is set if a rule is stuck for a reason other than stuck locks: some files could not be locked, or an
	// account has set the rule to STUCK. It stays set until the rule is retried.
	Unmet bool
	// Halted is set, since feature level 9, for a stuck rule that can lock no more files, because it lacks quota
	// or RSEs. The leader does no background work for such a rule until it is retried.
	Halted bool
	// Surplus is set, since feature level 11, if an admin has made the rule lock more replicas of a file or
	// dataset than the number of copies that the rule asks for.
	Surplus bool
	// Succeeded is set, since feature level 13, if the rule ends because the rule that replaces it is satisfied.
	Succeeded bool
	// SparesOriginals is set, since feature level 14, if only the deletion of the rule's collection has set
	// PurgeReplicas. That option then does not apply to the originals of applications.
	SparesOriginals bool
	// Lacks is the size in bytes of the smallest file or dataset that the rule could not lock for lack of quota, or
	// 0. It is meaningful only while the rule is stuck and locks no more files until its next retry (Halted).
	Lacks uint64
	// Tasks holds the operations, such as a retry, that are pending for all of the rule's locks.
	Tasks Tasks

	// Created, Updated, Expires, StuckAt and EOL are log times in microseconds. The last three are 0 for never. Wake is
	// the time at which a delayed rule starts or a stuck rule is retried, or 0.
	Created, Updated, Expires, StuckAt, EOL, Wake int64
	Copies, Priority                              uint32

	// Expression selects the RSEs where copies may be, SourceExpression those where they may come
	// from, "" for any.
	Expression, SourceExpression string
	// Weight names the RSE attribute that holds each RSE's weight in the choice of RSEs, or is "".
	Weight, Activity, Comment, Meta, Subscription string
	// Error says why the rule is stuck, or "".
	Error string

	// Child is the number of the rule that must be satisfied before this rule may end, or 0. Parents are the rules
	// whose Child is this rule.
	Child   uint64
	Parents []uint64

	// OK, Replicating and Stuck are the numbers of replica locks that the rule has in each state.
	OK, Replicating, Stuck uint64
	// DatasetLocks is the number of datasets that the rule locks.
	DatasetLocks uint64
	// Unsettled is the number of queued lock updates (entries of kv.TableUnsettled) that the rule waits for. While
	// it is not 0, some of the rule's locks have yet to be created or removed.
	Unsettled uint64
	// Retries counts the retries since the rule was last OK. Each retry doubles the pause before the next.
	Retries uint32
	// Targets are the numbers of the RSEs that a rule with the grouping ALL has chosen for all its files.
	Targets []uint32
	// Held lists the rule's locked totals at each RSE, in ascending order of RSE.
	Held []Held
}

// Held counts the files and bytes that a rule locks at an RSE.
type Held struct {
	RSE          uint32
	Files, Bytes uint64
}

const ruleFormat = 1

// These are the flag bits of a stored rule above those of flagFields. ruleLacks says that the record ends with the
// optional field Rule.Lacks (a size that exceeded the quota). The others store the fields of their names.
const ruleLacks, ruleSurplus, ruleSucceeded, ruleSparesOriginals = 1 << 9, 1 << 10, 1 << 11, 1 << 12

func (r *Rule) flagFields() [9]*bool {
	return [...]*bool{
		&r.Locked, &r.PurgeReplicas, &r.IgnoreAvailability, &r.IgnoreAccountLimit, &r.SplitContainer, &r.Ending, &r.Applied, &r.Unmet,
		&r.Halted,
	}
}

func (r *Rule) timeFields() [6]*int64 {
	return [...]*int64{&r.Created, &r.Updated, &r.Expires, &r.StuckAt, &r.EOL, &r.Wake}
}

func (r *Rule) smallFields() [3]*uint32 { return [...]*uint32{&r.Copies, &r.Priority, &r.Retries} }

func (r *Rule) countFields() [6]*uint64 {
	return [...]*uint64{&r.Child, &r.OK, &r.Replicating, &r.Stuck, &r.DatasetLocks, &r.Unsettled}
}

func (r *Rule) textFields() [8]*string {
	return [...]*string{&r.Expression, &r.SourceExpression, &r.Weight, &r.Activity, &r.Comment, &r.Meta, &r.Subscription, &r.Error}
}

// AppendRecord appends the record of a rule, which ParseRecord reads. The number is part of the key.
func AppendRecord(b []byte, r *Rule) []byte {
	b = append(append(b, ruleFormat), r.ID[:]...)
	b = append(b, byte(r.Type), byte(r.State), byte(r.Grouping), r.Notification, byte(r.Tasks))
	b = binary.AppendUvarint(b, uint64(r.DID.Scope))
	b = kv.AppendString(b, r.DID.Name)
	b = binary.AppendUvarint(b, uint64(r.Account))
	var flags uint64
	for i, field := range r.flagFields() {
		if *field {
			flags |= 1 << i
		}
	}
	if r.Lacks != 0 {
		flags |= ruleLacks
	}
	if r.Surplus {
		flags |= ruleSurplus
	}
	if r.Succeeded {
		flags |= ruleSucceeded
	}
	if r.SparesOriginals {
		flags |= ruleSparesOriginals
	}
	b = binary.AppendUvarint(b, flags)
	for _, field := range r.timeFields() {
		b = binary.AppendVarint(b, *field)
	}
	for _, field := range r.smallFields() {
		b = binary.AppendUvarint(b, uint64(*field))
	}
	for _, field := range r.countFields() {
		b = binary.AppendUvarint(b, *field)
	}
	for _, field := range r.textFields() {
		b = kv.AppendString(b, *field)
	}
	b = binary.AppendUvarint(b, uint64(len(r.Parents)))
	for _, parent := range r.Parents {
		b = binary.AppendUvarint(b, parent)
	}
	b = binary.AppendUvarint(b, uint64(len(r.Targets)))
	for _, rse := range r.Targets {
		b = binary.AppendUvarint(b, uint64(rse))
	}
	b = binary.AppendUvarint(b, uint64(len(r.Held)))
	for _, h := range r.Held {
		b = binary.AppendUvarint(binary.AppendUvarint(binary.AppendUvarint(b, uint64(h.RSE)), h.Files), h.Bytes)
	}
	if r.Lacks != 0 {
		b = binary.AppendUvarint(b, r.Lacks)
	}
	return b
}

// ParseRecord decodes the record of the rule with a number.
func ParseRecord(number uint64, b []byte) (*Rule, error) {
	d := kv.NewRecordReader(b, ruleFormat)
	r := &Rule{Number: number}
	copy(r.ID[:], d.Take(uint64(len(r.ID))))
	r.Type, r.State, r.Grouping, r.Notification = command.DIDType(d.Byte()), command.RuleState(d.Byte()), command.RuleGrouping(d.Byte()), d.Byte()
	r.Tasks = Tasks(d.Byte())
	r.DID = kv.Ref{Scope: d.Uint32(), Name: d.Text()}
	r.Account = d.Uint32()
	flags := d.Uvarint()
	r.Surplus, r.Succeeded, r.SparesOriginals = flags&ruleSurplus != 0, flags&ruleSucceeded != 0, flags&ruleSparesOriginals != 0
	for i, field := range r.flagFields() {
		*field = flags&(1<<i) != 0
	}
	for _, field := range r.timeFields() {
		*field = d.Varint()
	}
	for _, field := range r.smallFields() {
		*field = d.Uint32()
	}
	for _, field := range r.countFields() {
		*field = d.Uvarint()
	}
	for _, field := range r.textFields() {
		*field = d.Text()
	}
	for range d.Count(1) {
		r.Parents = append(r.Parents, d.Uvarint())
	}
	for range d.Count(1) {
		r.Targets = append(r.Targets, d.Uint32())
	}
	for range d.Count(3) {
		r.Held = append(r.Held, Held{RSE: d.Uint32(), Files: d.Uvarint(), Bytes: d.Uvarint()})
	}
	if flags&ruleLacks != 0 {
		r.Lacks = d.Uvarint()
	}
	return r, kv.RecordError(d.Done(), "rule", fmt.Sprint(number))
}

// IDString returns the id in the API: 32 lower-case hexadecimal digits.
func (r *Rule) IDString() string { return hex.EncodeToString(r.ID[:]) }

// Locks returns how many replicas the rule locks.
func (r *Rule) Locks() uint64 { return r.OK + r.Replicating + r.Stuck }

// LockState returns the state that all of the rule's dataset locks share.
func (r *Rule) LockState() command.LockState {
	switch {
	case r.Stuck > 0 || r.State == command.RuleStuck:
		return command.LockStuck
	case r.Replicating > 0 || r.Unsettled > 0:
		return command.LockReplicating
	default:
		return command.LockOK
	}
}
