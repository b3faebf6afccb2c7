package movers

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// withdrawnReason returns the reason of an entry that is held for a withdrawn file, with the command that brings the
// file back. Once another DID has taken the name, a restore by that name no longer does.
func withdrawnReason(v kv.View, e *trash.Entry, name string) (string, error) {
	saved, err := trash.LoadSnapshot(v, e.ID)
	if err != nil {
		return "", err
	}
	now, exists, err := did.Load(v, e.File)
	if err != nil {
		return "", err
	}
	successor, err := job.SupersededBy(v, e)
	if err != nil {
		return "", err
	}

	isOwn := exists && now.Created == saved.DID.Created
	isFree := !exists && successor == ""
	const taken = "the file was withdrawn, and its name was used again; "
	switch {
	case isOwn || isFree:
		return "the file was withdrawn, and has not got new content; to bring it back, run " +
			shell.Command("dapple trash restore --wait %s", shell.Entry{File: name, ID: e.ID}), nil
	case e.IsBadCopy():
		return taken + "this copy was bad, so restore another copy of the file", nil
	case !exists:
		return taken + "to bring it back, run " +
			shell.Command("dapple trash restore --wait %s", e.ID), nil
	case checksumsDiffer(now, saved.DID):
		return taken + "to bring it back in place of the new file, run " +
			shell.Command("dapple trash restore --replace %s", e.ID), nil
	}
	return taken + "to bring it back, delete what has the name now, let a mover finish, and run " +
		shell.Command("dapple trash restore --wait %s", e.ID), nil
}

// checksumsDiffer reports whether a checksum shows that two files differ. Only then does a rollback replace a file.
func checksumsDiffer(a, b *did.DID) bool {
	differ := func(x, y string) bool { return x != "" && y != "" && x != y }
	return differ(a.Adler32, b.Adler32) || differ(a.MD5, b.MD5) || differ(a.SHA256, b.SHA256)
}
