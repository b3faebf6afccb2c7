package custody

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

const available = command.StateAvailable

// CorrectChecksums replaces the checksums in the file record d with those in c that are not "". It drops a SHA-256 that
// c does not give, because that may belong to other content. The replicas stop being verified, because movers have
// compared them with the old checksums. The caller stores d.
func CorrectChecksums(tx changes.Tx, at kv.Stamp, ref kv.Ref, d *did.DID, c did.Checksums) error {
	former := did.ChecksumsOf(d)
	d.Adler32, d.MD5, d.SHA256 = cmp.Or(c.Adler32, d.Adler32), cmp.Or(c.MD5, d.MD5), c.SHA256
	c.Note(tx, at, ref, d)
	if err := former.NoteDropped(tx, at, ref, d); err != nil {
		return err
	}
	var counters rse.CounterChanges
	for i, was := range d.Replicas {
		d.Replicas[i].Verified = 0
		Track(tx, &counters, ref, d.Bytes, &was, &d.Replicas[i])
	}
	return rse.AdjustCounters(tx, at, &counters)
}

// Reading is the evidence about a replica that a mover gained by reading or writing the whole file. Its checksums do
// not contradict the catalogue.
type Reading struct {
	did.Checksums
	// Compared is set if the content is known to equal that of a fully trusted replica, by a comparison or by copying it.
	Compared bool
	// Secondhand is set if the content was copied from a replica that may be wrong: it came from an untrusted account,
	// or was modified after it arrived.
	Secondhand bool
	// Foreign is set if these checksums must not be added to the file, because they are not known to come from its
	// original replica. NoteOrigin sets it.
	Foreign bool
}

// additions returns the checksums that the reading could add to the file record d. A mover never adds a SHA-256. If the
// file has one, a mover that has not compared it adds nothing.
func (r *Reading) additions(d *did.DID) did.Checksums {
	if d.SHA256 != "" && r.SHA256 == "" {
		return did.Checksums{}
	}
	return did.Checksums{Adler32: r.Adler32, MD5: r.MD5}.Missing(d)
}

// NoteOrigin decides whether the checksums of this reading may be added to the file, and sets Foreign if not.
// They must come from the file's oldest trusted replica. Otherwise, one site's wrong checksum would make movers
// replace the intact replicas at all other sites.
//
// mover is the account that reports the checksums. Unless it is "", it must be allowed to act as a mover at the
// oldest replica's RSE. readAt is the number of the RSE at which the file was read, or 0. Since feature level 11,
// that must be the oldest replica's RSE.
func (r *Reading) NoteOrigin(v kv.View, mover string, readAt uint32, d *did.DID) error {
	if r.additions(d) == (did.Checksums{}) {
		return nil
	}
	var oldest *did.Replica
	for i := range d.Replicas {
		if one := &d.Replicas[i]; one.IsPresent() && one.Claimant == 0 && (oldest == nil || one.Created < oldest.Created) {
			oldest = one
		}
	}
	if oldest == nil {
		return nil
	}
	level11, err := kv.Reached(v, kv.Level11)
	if r.Foreign = level11 && readAt != oldest.RSE; err != nil || r.Foreign || mover == "" {
		return err
	}
	element, err := rse.SharedByID(v, oldest.RSE)
	if err != nil {
		return err
	}
	may, err := account.MayMove(v, mover, element)
	r.Foreign = !may
	return err
}

// Shows reports whether r, the result of a mover reading the whole replica, verifies the replica's content: by a
// checksum that the catalogue has, or by equality with a trusted replica. If the file has no checksum yet, it is
// enough that the mover has read its trusted original replica. If the file has only a SHA-256, nothing else is enough.
func (r *Reading) Shows(d *did.DID, replica *did.Replica) bool {
	if d.HasOnlySHA256() {
		return r.SHA256 != ""
	}
	matches := d.Adler32 != "" && r.Adler32 != "" || r.matchesStrongly(d)
	first := !d.HasChecksum() && replica.Claimant == 0 && !replica.Adopted && !replica.Changed && !r.Foreign
	return matches || first || r.Compared
}

// IsWeak reports whether the reading lacks the strongest checksum of the file d. It returns false below feature level 14.
func (r *Reading) IsWeak(v kv.View, d *did.DID) (bool, error) {
	if r.SHA256 != "" && d.SHA256 != "" || d.SHA256 == "" && (d.MD5 == "" || r.MD5 != "") {
		return false, nil
	}
	return kv.Reached(v, kv.Level14)
}

// matchesStrongly reports whether the reading shares a checksum with the file record d that is hard to forge.
func (r *Reading) matchesStrongly(d *did.DID) bool {
	return d.MD5 != "" && r.MD5 != "" || d.SHA256 != "" && r.SHA256 != ""
}

// Apply marks a replica that a mover has read as trusted and verified. It adds the checksums that the file lacks,
// and returns them. An adler32 is easy to forge, so content from an untrusted account needs confirmation by an md5,
// a SHA-256 or a trusted replica. Without that, Apply adds no checksums and sets Replica.Adopted, which means partly
// trusted.
func (r *Reading) Apply(d *did.DID, replica *did.Replica, now int64) (filled did.Checksums) {
	proven := r.Compared || r.matchesStrongly(d)
	adopted := !proven && (replica.Claimant != 0 || replica.Adopted || r.Secondhand)
	replica.Vouch()
	replica.Adopted, replica.Changed, replica.Verified = adopted, false, now
	if adopted || r.Foreign {
		return did.Checksums{}
	}
	filled = r.additions(d)
	filled.Fill(d)
	return filled
}
