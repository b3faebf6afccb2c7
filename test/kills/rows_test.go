//go:build !windows

package kills

import (
	"errors"
	"fmt"
	"slices"
)

// row is a command in a scene.
type row struct {
	name  string
	scene func(*site)
	// command is killed. recovery is the command that the manual gives for that case, or "" if that is the same one.
	command, recovery string
	// needsMover is set if the command waits for a mover.
	needsMover bool
	// isExtra is set if the command is killed only with -all, because another row has nearly the same steps.
	isExtra bool

	// survivors are the contents of which an RSE must keep one after a kill. If protectedFrom names a write, that holds
	// only once the catalogue has received it.
	survivors     []string
	protectedFrom string

	// finished describes the file after a complete run. If mayBeUndone is set, the recovery may give it any of the survivors.
	finished    usable
	mayBeUndone bool
	// expires is content that must leave the disks after a complete run, and oldName a name that must leave the catalogue.
	expires, oldName string
	// displaced is content that a complete run takes from the file, and that must stay because nobody has deleted it.
	displaced string
	// statedBy is set if the command deletes f deliberately, and names the write that completes this statement. The
	// content must then expire after the recovery too.
	statedBy string

	// deletesReplica is set if the command is meant to remove the replica that outlives the rules. isProtected is set if
	// the file outlives its rules before the command.
	deletesReplica, isProtected bool
	eviction                    eviction
}

// eviction says after which runs a row's file must go to the trash once its rules have ended.
type eviction int

const (
	unchecked eviction = iota
	// afterCompleteRun is for a command whose kill can leave a dark file.
	afterCompleteRun
	afterEveryRun
)

var (
	onlyOld, onlyNew = []string{oldContent}, []string{newContent}
	oldOrNew         = []string{oldContent, newContent}
	onlySameSize     = []string{sameSizeContent}
)

var bystander = usable{name: "bystander", contents: []string{bystanderContent}, datasets: []string{"all"}}

// annotated describes the file f with its metadata and both datasets.
func annotated(contents []string, at ...string) usable {
	return usable{name: "f", contents: contents, at: at, datasets: bothDatasets, hasColour: true}
}

func (u usable) without(rse string) usable {
	u.notAt = []string{rse}
	return u
}

func (u usable) named(name string) usable {
	u.name = name
	return u
}

// rollback returns a row whose recovery selects the file by a name or a pattern.
func rollback(name string, scene func(*site), selection, displaced string) row {
	return row{
		name: name, scene: scene, command: "trash restore --replace lab:f", recovery: "trash restore --wait " + selection,
		survivors: oldOrNew, finished: annotated(onlyOld), mayBeUndone: true, displaced: displaced,
	}
}

// deletion returns a row whose command deletes f, so that only the bystander remains.
func deletion(name string, scene func(*site), command, statedBy string) row {
	return row{
		name: name, scene: scene, command: command, finished: bystander, oldName: "f", expires: oldContent, statedBy: statedBy, deletesReplica: true,
	}
}

func (r row) temporary() row {
	r.eviction = afterEveryRun
	return r
}

func (r row) protected() row {
	r.isProtected = true
	return r
}

func (r row) extra() row {
	r.isExtra = true
	return r
}

// The file of rollbackOfTwoCopies need not go to the trash: a restored replica that fills one for which a rule waits is permanent.
var (
	rollbackOfTwoCopies    = rollback("rollback of two copies", replacedAndCopied, "lab:f", newContent)
	rollbackForApplication = rollback("rollback of an application's two copies", replacedByApplication, "lab:f", newContent).protected()
)

var rollbacks = []row{
	rollback("rollback of the only copy", replaced, "lab:*", newContent).temporary(),
	rollbackOfTwoCopies,
	rollbackForApplication.extra(),
	{
		name: "rollback of an overwritten file", scene: overwritten, command: "trash restore --replace lab:f", recovery: "trash restore --wait lab:f",
		survivors: []string{oldContent, sameSizeContent}, finished: annotated(onlyOld), mayBeUndone: true, displaced: sameSizeContent,
		isProtected: true,
	},
	rollback("rollback of an accepted edit", accepted, "lab:f", "").protected(), // the edit stays aside in the catalogued folder
}

var rows = slices.Concat(rollbacks, []row{
	{
		name: "trash restore", scene: deleted, command: "trash restore --wait lab:f",
		survivors: onlyOld, protectedFrom: "POST.trash.restore.1",
		finished: usable{name: "f", contents: onlyOld, hasColour: true}, // did delete has detached it for good
	},
	{
		name: "put", scene: beforeUpload, command: "put source lab:all --rse MAIN", eviction: afterEveryRun,
		finished: usable{name: "f", contents: onlyOld, at: []string{mainRSE}, datasets: []string{"all"}},
	},
	{
		name: "put from a catalogued folder", scene: catalogued, command: "put rses/data lab:all", isProtected: true,
		survivors: onlyOld, finished: annotated(onlyOld, dataRSE, backupRSE),
	},
	{
		name: "put --replace", scene: uploadedAndCopied, command: putReplace,
		survivors: oldOrNew, finished: annotated(onlyNew, mainRSE), expires: oldContent, eviction: afterCompleteRun,
	},
	{
		name: "put --replace by an application", scene: uploadedByApplication, command: putReplace + asApplication, isExtra: true,
		survivors: oldOrNew, finished: annotated(onlyNew, mainRSE), expires: oldContent, isProtected: true,
	},
	{
		name: "add --accept of an edit", scene: edited, command: accept, isProtected: true,
		survivors: onlyNew, finished: annotated(onlyNew, dataRSE, backupRSE), expires: oldContent,
	},
	{
		name: "add --accept where movers delete", scene: editedWithDeletions, command: accept, isProtected: true,
		survivors: onlySameSize, finished: annotated(onlySameSize, dataRSE, backupRSE), expires: oldContent,
	},
	{
		name: "add --accept of a removal", scene: removedFromFolder, command: accept, deletesReplica: true, eviction: afterEveryRun,
		survivors: onlyOld, finished: annotated(onlyOld, backupRSE).without(dataRSE),
	},
	{
		name: "free", scene: cataloguedAndCopied, command: "free rses/data/f --yes", deletesReplica: true, eviction: afterEveryRun,
		survivors: onlyOld, finished: annotated(onlyOld, backupRSE).without(dataRSE),
	},
	{
		name: "did rename", scene: renamed, command: "did rename lab:f lab:g --yes", isProtected: true,
		survivors: onlyOld, finished: annotated(onlyOld, dataRSE, backupRSE).named("g"), oldName: "f",
	},
	{
		name: "did rename of a freed file", scene: renamedAndFreed, command: "did rename lab:f lab:g --yes", isExtra: true,
		deletesReplica: true, // that of the old name; free has given up the original of the new name
		survivors:      onlyOld, finished: annotated(onlyOld, backupRSE).named("g"), oldName: "f",
	},
	{
		name: "rse drain", scene: closedForWriting, command: "rse drain MAIN --to BACKUP --interval 100ms", needsMover: true,
		survivors: onlyOld, finished: annotated(onlyOld, backupRSE), eviction: afterEveryRun,
	},
	deletion("did delete of a file", uploadedAndCopied, "did delete lab:f", "POST.replicas.tombstone.2"),
	deletion("did delete of a dataset", ownedByUser, "did delete lab:doomed"+asUser, "POST.dids.bulkdidsmeta.1"),
})

// checkOutcome returns an error unless the row's file is as wanted, and the bystander is intact.
func (r *row) checkOutcome(s *site, want usable) error {
	err := errors.Join(s.checkUsable(want), s.checkUsable(bystander))
	if r.oldName != "" {
		err = errors.Join(err, s.checkUnknown(r.oldName))
	}
	return err
}

// checkExpired returns an error if the content that a complete run has given up is still stored.
func (r *row) checkExpired(s *site) error {
	if r.expires != "" && s.isStored(r.expires) {
		return fmt.Errorf("%q has not expired", r.expires)
	}
	return nil
}
