package command

// DeletionCause says why a file was deleted or moved to the trash. Each value is a letter that is stored in the
// catalogue, and so must not change.
type DeletionCause byte

// The causes of deletions.
const (
	DeletedByRule      DeletionCause = 'R' // the last rule that locked the replica has ended
	DeletedByDetaching DeletionCause = 'D' // the file was detached from the DID of the last rule that locked the replica
	DeletedByTombstone DeletionCause = 'T'
	DeletedForSpace    DeletionCause = 'S'
	// DeletedFromCache means that an unlocked replica was evicted because the mover or the RSE is set to delete
	// greedily, that is, without waiting until space is short.
	DeletedFromCache DeletionCause = 'C'
	DeletedAsBad     DeletionCause = 'B' // the replica was declared bad, or never arrived
	DeletedByRepair  DeletionCause = 'P' // a repair replaced the stored file with a new copy
	DeletedAsDark    DeletionCause = 'Q' // the stored file was unknown to the catalogue, and was quarantined
	// DeletedAsOutdated means that the file has new content, which this copy lacks. It exists since feature level 13.
	DeletedAsOutdated DeletionCause = 'O'
)

var deletionCauses = map[DeletionCause]string{
	DeletedByRule: "rule_ended", DeletedByDetaching: "detached", DeletedByTombstone: "tombstone", DeletedForSpace: "no_space",
	DeletedFromCache: "cached", DeletedAsBad: "bad", DeletedByRepair: "repair", DeletedAsDark: "quarantine",
	DeletedAsOutdated: "outdated",
}

// String returns the API's name of the cause, or "" for an unknown letter.
func (c DeletionCause) String() string { return deletionCauses[c] }
