package catalogue

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// These steps of replica_add.go validate one item of a registration, and derive the values that the item leaves open.

// namedFile is an item of the command with the reference of its file. item is its index in the command.
type namedFile struct {
	ref  kv.Ref
	file *command.NewFile
	item int
}

// sortFiles returns the items in the order of their files' keys in the store.
func (c *planCheck) sortFiles(files []*command.NewFile) ([]namedFile, error) {
	named := c.plan.memory.named[:0]
	var scopes did.ScopeIDs
	for i, f := range files {
		ref, err := c.resolveRef(f, &scopes)
		if err == nil {
			named = append(named, namedFile{ref, f, i})
		} else if err := c.report.recordRefusal(i, err); err != nil {
			return nil, err
		}
	}
	byRef := func(a, b namedFile) int { return cmp.Or(did.CompareRefs(a.ref, b.ref), cmp.Compare(a.item, b.item)) }
	if !slices.IsSortedFunc(named, byRef) {
		slices.SortFunc(named, byRef)
	}
	return named, nil
}

func (c *planCheck) resolveRef(f *command.NewFile, scopes *did.ScopeIDs) (kv.Ref, error) {
	if c.attached == nil && len(f.SetMetaRecord) == 0 { // otherwise, only a new replica needs a PFN
		if err := c.needPFN(f); err != nil {
			return kv.Ref{}, err
		}
	}
	id, found, err := scopes.Find(c.v, f.Scope)
	if err == nil && !found {
		if err = did.CheckMissing(c.v, c.schema, command.TypeFile, f.Scope, f.Name); err == nil {
			err = command.Errorf(command.CodeScopeNotFound, "Scope '%s' of %s not found!", f.Scope, f.Name)
		}
	}
	return kv.Ref{Scope: id, Name: f.Name}, err
}

// checkItem refuses named[i] if it repeats the file before it, or has an impossible size or state.
func checkItem(named []namedFile, i int) error {
	f := named[i].file
	switch {
	case i > 0 && named[i].ref == named[i-1].ref:
		return command.Errorf(command.CodeInvalidValue, "File %s:%s is named twice", f.Scope, f.Name)
	case f.Bytes > did.MaxFileBytes:
		return command.Errorf(command.CodeInvalidValue, "File %s:%s: %d bytes are too many", f.Scope, f.Name, f.Bytes)
	case f.State != 0 && !command.IsReplicaState(f.State):
		return command.Errorf(command.CodeInvalidValue, "File %s:%s: no such state of replicas: %d", f.Scope, f.Name, f.State)
	}
	return nil
}

// loadRecord reads the record of a file into p.d, and reports whether the catalogue has one.
func (c *planCheck) loadRecord(p *plannedFile) (bool, error) {
	if d := c.attached.changedRecord(p.ref); d != nil {
		p.d = d
		return true, nil
	}

	c.key = kv.AppendRef(append(c.key[:0], kv.TableDID), p.ref)
	record, found, err := c.v.Get(c.key)
	if err != nil {
		return false, err
	}
	if !found {
		return false, nil
	}

	if err := did.ParseRecordInto(p.d, record); err != nil {
		return false, fmt.Errorf("DID %s:%s: %w", p.scope, p.ref.Name, err)
	}
	return true, nil
}

// validateNewFile checks the name, the checksums and the metadata of a new file, and returns the decoded metadata.
func (c *planCheck) validateNewFile(p *plannedFile, f *command.NewFile) ([]did.MetadataEntry, error) {
	schema, err := c.paths.schemaIn(c.v, f.Scope)
	if err != nil {
		return nil, err
	}
	if err := schema.CheckNameAndChecksums(f); err != nil {
		return nil, err
	}

	if c.attached.lacksSize(p.item) {
		noSize := command.Errorf(command.CodeInvalidObject, "file %s:%s is not registered: to be registered at %s it needs its size in bytes",
			f.Scope, f.Name, c.plan.rse.Name)
		return nil, cmp.Or[error](c.schema.CheckMetadata(f.MetaRecord), noSize)
	}

	if len(f.MetaRecord) == 0 {
		return nil, nil
	}
	meta, err := c.metadata.Validate(c.v, c.at, c.schema, f.MetaRecord)
	if err != nil {
		return nil, err
	}

	if size := did.MetadataBytes(meta); size > did.MaxMetadataBytes {
		isLimited, err := kv.Reached(c.v, kv.Level8)
		if err != nil {
			return nil, err
		}
		if isLimited {
			return nil, did.CheckMetadataBytes(f.Name, size)
		}
	}
	return meta, nil
}

// createdOf returns the creation time of a new replica. The metadata of a new file is decoded, and so faster to search.
func (c *planCheck) createdOf(p *plannedFile, f *command.NewFile) (int64, error) {
	if _, isGiven := did.FindMetadata(p.meta, did.MetaCreated); p.isNew && !isGiven {
		return c.at.Time, nil
	}
	return did.CreatedIn(c.v, c.at, f.MetaRecord)
}

// tombstoneOf returns the tombstone of a new replica. An application's own replicas do not get the RSE's default,
// because they stay until it deletes them.
func (c *planCheck) tombstoneOf(p *plannedFile, f *command.NewFile) int64 {
	if f.Tombstone != 0 || (c.plan.witness.Application && p.vouches) {
		return f.Tombstone
	}
	return c.tombstone
}

// noteArrival records who uploads the new replica r, and when its file arrived if the creation time does not say so.
func (c *planCheck) noteArrival(p *plannedFile, r *did.Replica) error {
	if r.State == command.StateCopying && c.uploads {
		r.Uploader = c.plan.account
	}
	if r.Created == c.at.Time {
		return nil
	}

	// The request gives the replica an earlier creation time, and the stored file may have been written after that
	// time. Movers treat a file that was modified after its arrival as edited, so record the time of this
	// registration as the arrival.
	level, err := kv.FeatureLevel(c.v)
	if err != nil {
		return err
	}
	stored := r.State != command.StateCopying && r.State != command.StateUnavailable
	if (level >= kv.Level11 && stored) || (level >= kv.Level10 && !p.d.HasChecksum()) {
		r.Written = c.at.Time
	}
	return nil
}
