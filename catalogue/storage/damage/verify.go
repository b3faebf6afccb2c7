package damage

import (
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// Verify executes command.VerifyReplicas, which reports the replicas that a mover has read. A replica that matches the
// catalogue is marked as trusted and verified, and its file gets any missing checksums. The result is a
// command.NotVerified that lists the other replicas.
func Verify(tx changes.Tx, at kv.Stamp, c *command.VerifyReplicas) ([]byte, error) {
	if err := rse.AuthorizeMover(tx, at.Issuer, "report verified replicas", c.Rse); err != nil {
		return nil, err
	}
	element, err := rse.GetShared(tx, c.Rse)
	if err != nil {
		return nil, err
	}
	edits, answer := catalogue.NewReplicaEdits(tx, at), &command.NotVerified{}
	for i, f := range c.Files {
		read := &command.NewFile{Scope: f.GetScope(), Name: f.GetName(), Adler32: f.GetAdler32(), Md5: f.GetMd5(), Sha256: f.GetSha256()}
		if err := names.CheckChecksums(read); err != nil {
			return nil, err
		}
		r, found, err := edits.Find(element, f.GetScope(), f.GetName())
		if err != nil {
			return nil, err
		}
		reason := "there is no such replica"
		if found {
			if err := r.Replica.KeepArrivalCheck(tx, element); err != nil {
				return nil, err
			}
			reading := &custody.Reading{Checksums: did.ChecksumsIn(read), Compared: f.GetCompared()}
			if err := reading.NoteOrigin(tx, at.Issuer, element.ID, r.File()); err != nil {
				return nil, err
			}
			if tooWeak, err := isTooWeak(tx, at, r, reading); err != nil {
				return nil, err
			} else if tooWeak {
				reason = "the report lacks the file's strongest checksum"
			} else {
				reason = verifyReplica(edits, r, f, reading)
			}
		}
		if reason != "" {
			answer.Items = append(answer.Items, &command.NotVerified_Item{Item: uint32(i), Reason: reason})
		}
	}
	payload, err := proto.MarshalOptions{Deterministic: true}.Marshal(answer)
	if err != nil {
		return nil, err
	}
	return payload, edits.Write(tx)
}

// suspicionLooks is the maximum number of records that isTooWeak reads for one replica.
const suspicionLooks = 100

// isTooWeak reports whether a reading lacks the file's strongest checksum, although it would clear a finding, or could
// let a mover purge another copy from the trash. It returns false below feature level 14.
func isTooWeak(v kv.View, at kv.Stamp, r catalogue.EditedReplica, reading *custody.Reading) (bool, error) {
	weak, err := reading.IsWeak(v, r.File())
	if err != nil {
		return false, err
	}
	if !weak || r.Replica.Changed {
		return weak, nil
	}
	for _, err := range trash.Named(v, r.Ref(), 0) {
		return true, err
	}
	if r.Replica.Verified != 0 { // a finding would have revoked the verification
		return false, nil
	}
	looks := suspicionLooks
	suspicion, err := did.SuspicionOf(v, r.Ref(), r.Replica, at.Time, &looks)
	return !did.Unsuspected(&suspicion) || looks <= 0, err
}

// verifyReplica marks a replica that a mover has read as verified, or returns why the mover's result does not verify it.
func verifyReplica(edits *catalogue.ReplicaEdits, r catalogue.EditedReplica, f *command.ReadFile, reading *custody.Reading) (reason string) {
	switch {
	case f.GetVersion() != 0 && f.GetVersion() != r.Replica.Revision:
		return "the replica has changed since it was read"
	case r.Replica.State != command.StateAvailable && !r.Replica.Offered:
		return "the replica is " + r.Replica.State.String()
	case f.GetBytes() != r.File().Bytes:
		return "the catalogue has another size"
	case reading.Contradict(r.File()):
		return "the catalogue has another checksum"
	case !reading.Shows(r.File(), r.Replica):
		return "the report has no checksum that the catalogue knows"
	}
	edits.Verify(r, reading)
	return ""
}
