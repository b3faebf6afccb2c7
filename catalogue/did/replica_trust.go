package did

import (
	"encoding/binary"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// IsPresent reports whether the replica is recorded as being at its storage, even if it is temporarily
// unavailable.
func (r *Replica) IsPresent() bool { return command.LockOf(r.State) == command.LockOK }

// IsSource reports whether copies may be made from the replica: it is available, and a trusted account has
// registered or confirmed it.
func (r *Replica) IsSource() bool { return r.State == command.StateAvailable && r.Claimant == 0 }

// IsProven reports whether copies may be made from the replica, and a mover has verified it. For a file that an
// untrusted account registered, a matching adler32 alone is not enough, because that checksum can be forged.
func (r *Replica) IsProven() bool { return r.IsSource() && r.Verified != 0 && !r.Adopted }

// WasCheckedOnArrival reports whether a mover compared the own checksum of a replica on the tape element when it arrived,
// and nothing has revoked that since. For an arrival below feature level 20, only the time of the verification shows that.
func (r *Replica) WasCheckedOnArrival(element *rse.RSE) bool {
	if r.Verified == 0 {
		return false
	}
	return r.ArrivedIntact || (r.Verified == r.WrittenAt() && IsWrittenByMovers(element))
}

// IsWrittenByMovers reports whether an RSE has only folders, so that a mover's checksums are those of the bytes that it has
// stored. A server may store other bytes than it has got, and report no checksum.
func IsWrittenByMovers(element *rse.RSE) bool {
	return !slices.ContainsFunc(element.Protocols, func(p rse.Protocol) bool { return p.Scheme != "file" })
}

// KeepArrivalCheck preserves the result of WasCheckedOnArrival, since feature level 20. Call it before a later read of
// the replica at element changes Verified.
func (r *Replica) KeepArrivalCheck(v kv.View, element *rse.RSE) error {
	records, err := RecordsArrivalChecks(v, element)
	if records {
		r.ArrivedIntact = r.WasCheckedOnArrival(element)
	}
	return err
}

// RecordsArrivalChecks reports whether the replicas at an RSE have the field ArrivedIntact.
func RecordsArrivalChecks(v kv.View, element *rse.RSE) (bool, error) {
	if element.Type != rse.TypeTape {
		return false, nil
	}
	return kv.Reached(v, kv.Level20)
}

// Vouch marks the replica as confirmed by a trusted account. It clears the fields that say that an untrusted account
// has supplied the replica: Claimant, Adopted and Offered.
func (r *Replica) Vouch() { r.Claimant, r.Adopted, r.Offered = 0, false, false }

// ClaimedKey returns a replica's key in the index of replicas that an untrusted account registered and no
// trusted account has confirmed.
func ClaimedKey(rse uint32, file kv.Ref) []byte {
	return kv.AppendRef(kv.IDKey(kv.TableClaimed, rse), file)
}

// IsLeased reports whether a mover has leased the deletion of the replica and has not reported yet.
func (r *Replica) IsLeased() bool { return r.State == command.StateBeingDeleted && r.Leased }

// BlocksRules reports whether rules must not copy the file to this RSE, because the replica is being deleted
// and a new copy would be deleted too. An unconfirmed replica of an untrusted account (see Claimant) blocks
// rules only once a mover has leased its deletion.
func (r *Replica) BlocksRules() bool {
	return r.State == command.StateBeingDeleted && (r.Claimant == 0 || r.Leased)
}

// custodyFlags returns the flag bits of the replica's stored record that describe its trust and verification. A DID
// record that has any of them must be encoded in the format didFormatCustody.
func (r *Replica) custodyFlags() (flags uint64) {
	flags = r.releaseFlags() | r.changeFlags()
	if r.Claimant != 0 {
		flags |= replicaClaimant
	}
	if r.Verified != 0 {
		flags |= replicaVerified
	}
	if r.Verified != 0 && r.ArrivedIntact {
		flags |= replicaArrivedIntact
	}
	if r.Adopted {
		flags |= replicaAdopted
	}
	if r.Offered {
		flags |= replicaOffered
	}
	if r.Borrowed {
		flags |= replicaBorrowed
	}
	if r.Substitute {
		flags |= replicaSubstitute
	}
	if r.Original {
		flags |= replicaOriginal
	}
	if r.MadeByRule {
		flags |= replicaMadeByRule
	}
	if r.Exposed {
		flags |= replicaExposed
	}
	if r.Registrant != 0 {
		flags |= replicaRegistrant
	}
	return flags
}

func appendCustody(b []byte, r *Replica, flags uint64) []byte {
	if flags&replicaClaimant != 0 {
		b = binary.AppendUvarint(b, uint64(r.Claimant))
	}
	if flags&replicaVerified != 0 {
		b = binary.AppendVarint(b, r.Verified-r.Created)
	}
	if flags&replicaBorrowed != 0 {
		b = binary.AppendVarint(b, r.Returns)
	}
	if flags&replicaRegistrant != 0 {
		b = binary.AppendUvarint(b, uint64(r.Registrant))
	}
	b = appendRelease(b, r, flags)
	b = appendChange(b, r, flags)
	return b
}

func readCustody(r *kv.RecordReader, v *Replica, flags uint64) {
	v.Adopted, v.Offered, v.Borrowed = flags&replicaAdopted != 0, flags&replicaOffered != 0, flags&replicaBorrowed != 0
	v.Original, v.Substitute = flags&replicaOriginal != 0, flags&replicaSubstitute != 0
	v.MadeByRule, v.Exposed = flags&replicaMadeByRule != 0, flags&replicaExposed != 0
	if flags&replicaClaimant != 0 {
		v.Claimant = r.Uint32()
	}
	if flags&replicaVerified != 0 {
		v.Verified = v.Created + r.Varint()
	}
	v.ArrivedIntact = flags&replicaArrivedIntact != 0
	if v.Borrowed {
		v.Returns = r.Varint()
	}
	if flags&replicaRegistrant != 0 {
		v.Registrant = r.Uint32()
	}
	readRelease(r, v, flags)
	readChange(r, v, flags)
}
