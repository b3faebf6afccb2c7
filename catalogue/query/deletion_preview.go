package query

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// maxPreviewNames is the maximum number of files that a FileGroup names.
	maxPreviewNames = 100
	// previewTrashLooks is the maximum number of trash entries that a preview examines.
	previewTrashLooks = 10_000
)

// FileGroup counts files, and names the first ones.
type FileGroup struct {
	Files, Bytes uint64
	Names        []did.FullName
	// RSEs are the names of the RSEs that have copies of the files, in ascending order.
	RSEs []string
}

// DeletionPreview says what the deliberate deletion of some collections would do to their files now.
type DeletionPreview struct {
	// ByHold groups the files of the datasets. The deletion marks those under custody.NotHeld.
	ByHold map[custody.Hold]*FileGroup
	// Trashed has the files that have left the datasets for a trash that keeps them, and that the deletion does not mark.
	// Only the scopes of the datasets are searched for them, and only the entries that the account may restore count.
	Trashed FileGroup
	// Collections counts the datasets and containers that only leave a deleted container.
	Collections uint64
}

type deletionSurvey struct {
	DeletionPreview
	v       kv.View
	issuer  *account.Account
	deleter *custody.Deleter
	scopes  kv.ScopeNames
	// named has the records of the collections that are to be deleted.
	named map[kv.Ref]*did.DID
	// counted has the counted DIDs that the survey may meet again.
	counted map[kv.Ref]bool
}

// PreviewDeletion returns what would happen if the account issuer deleted the collections together. It skips files.
func PreviewDeletion(v kv.View, issuer string, names []did.FullName) (*DeletionPreview, error) {
	deleting, err := account.GetActive(v, issuer)
	if err != nil {
		return nil, err
	}
	s := deletionSurvey{v: v, issuer: deleting, scopes: kv.ScopeNames{}, named: map[kv.Ref]*did.DID{}, counted: map[kv.Ref]bool{}}
	s.ByHold = map[custody.Hold]*FileGroup{}
	if s.deleter, err = custody.NewDeleter(v, deleting.ID); err != nil {
		return nil, err
	}

	var collections []kv.Ref
	for _, name := range names {
		ref, d, err := did.Find(v, name.Scope, name.Name)
		if err != nil {
			return nil, err
		}
		if d.Type != command.TypeFile && s.named[ref] == nil {
			s.named[ref] = d
			collections = append(collections, ref)
		}
	}

	for _, ref := range collections {
		if err := s.countChildren(ref); err != nil {
			return nil, err
		}
		if err := s.countDeparted(ref); err != nil {
			return nil, err
		}
	}
	return &s.DeletionPreview, s.countTrashed(collections)
}

func (s *deletionSurvey) countChildren(collection kv.Ref) error {
	spares, err := custody.SparesReplicas(s.v, collection, s.named[collection])
	if err != nil {
		return err
	}

	for child, err := range did.ChildRefs(s.v, collection) {
		switch {
		case err != nil:
			return err
		case s.counted[child.Ref], s.named[child.Ref] != nil:
		case s.named[collection].Type == command.TypeContainer:
			s.counted[child.Ref] = true
			s.Collections++
		default:
			if err := s.countFile(child.Ref, spares); err != nil {
				return err
			}
		}
	}
	return nil
}

// countFile counts a file of a deleted dataset. isSpared is the result of custody.SparesReplicas for that dataset.
func (s *deletionSurvey) countFile(ref kv.Ref, isSpared bool) error {
	file, err := did.MustLoad(s.v, ref)
	if err != nil {
		return err
	}

	isShared, datasets := false, 0
	err = did.ScanParentRefs(s.v, ref, file, func(dataset kv.Ref) (bool, error) {
		datasets++
		if s.named[dataset] != nil {
			return true, nil
		}

		isPending, err := isPendingDeletion(s.v, dataset, ref)
		isShared = !isPending
		return isPending, err
	})
	if err != nil {
		return err
	}
	if datasets > 1 || isShared {
		s.counted[ref] = true
	}

	hold, err := s.deleter.HoldOn(s.v, ref, file, isShared)
	if err != nil {
		return err
	}
	if hold == custody.NotHeld && isSpared {
		hold = custody.HeldAsCache
	}
	return s.addFile(s.group(hold), ref, file)
}

// isPendingDeletion reports whether the deliberate deletion of a dataset will mark one of its files in its turn.
func isPendingDeletion(v kv.View, dataset, file kv.Ref) (bool, error) {
	record, err := did.MustLoad(v, dataset)
	if err != nil {
		return false, err
	}
	if record.DeletedBy == 0 {
		return false, nil
	}

	attached, err := did.AttachedAt(v, dataset, file)
	return record.DeletionCovers(attached), err
}

func (s *deletionSurvey) addFile(group *FileGroup, ref kv.Ref, file *did.DID) error {
	for i := range file.Replicas {
		element, err := rse.SharedByID(s.v, file.Replicas[i].RSE)
		if err != nil {
			return err
		}
		if at, found := slices.BinarySearch(group.RSEs, element.Name); !found {
			group.RSEs = slices.Insert(group.RSEs, at, element.Name)
		}
	}

	group.Files++
	group.Bytes += file.Bytes
	if len(group.Names) == maxPreviewNames {
		return nil
	}
	name, err := did.NameOf(s.v, s.scopes, ref)
	group.Names = append(group.Names, name)
	return err
}

// countDeparted counts the files that have left a dataset for the trash, and that its deletion marks there.
func (s *deletionSurvey) countDeparted(dataset kv.Ref) error {
	spares, err := custody.SparesReplicas(s.v, dataset, s.named[dataset])
	if err != nil {
		return err
	}
	if spares {
		return nil
	}

	for e, err := range trash.FormerlyIn(s.v, dataset) {
		if err != nil {
			return err
		}
		isMarked, err := s.marksEntry(e)
		if err != nil {
			return err
		}
		if !isMarked {
			continue
		}

		s.counted[e.File] = true
		file := &did.DID{Bytes: e.Bytes, Replicas: []did.Replica{{RSE: e.RSE}}}
		if err := s.addFile(s.group(custody.NotHeld), e.File, file); err != nil {
			return err
		}
	}
	return nil
}

// marksEntry reports whether the deletion marks an entry that remembers a named dataset, and whose file is not counted yet.
func (s *deletionSurvey) marksEntry(e *trash.Entry) (bool, error) {
	isKept := func(dataset kv.Ref) bool { return s.named[dataset] == nil }
	if s.counted[e.File] || e.Task == trash.TaskPurge || slices.ContainsFunc(e.FormerDatasets, isKept) {
		return false, nil
	}

	_, isNameTaken, err := did.Load(s.v, e.File)
	if err != nil {
		return false, err
	}
	if isNameTaken {
		return false, nil
	}
	return s.deleter.Administers(s.v, e.File, e.Owner)
}

func (s *deletionSurvey) group(hold custody.Hold) *FileGroup {
	if s.ByHold[hold] == nil {
		s.ByHold[hold] = &FileGroup{}
	}
	return s.ByHold[hold]
}

// countTrashed fills Trashed. No index leads from a dataset to the entries that do not remember it.
func (s *deletionSurvey) countTrashed(collections []kv.Ref) error {
	looks, searched := previewTrashLooks, map[uint32]bool{}
	for _, collection := range collections {
		if searched[collection.Scope] || s.named[collection].Type != command.TypeDataset {
			continue
		}
		searched[collection.Scope] = true

		var last kv.Ref
		for e, err := range trash.WithPrefix(s.v, kv.Ref{Scope: collection.Scope}) {
			if err != nil {
				return err
			}
			if looks--; looks < 0 {
				return nil
			}
			if e.File == last || s.counted[e.File] {
				continue
			}

			file, err := s.formerMember(e)
			if err != nil {
				return err
			}
			if file == nil {
				continue
			}
			last = e.File
			if err := s.addFile(&s.Trashed, e.File, file); err != nil {
				return err
			}
		}
	}
	return nil
}

// formerMember returns the saved record of an entry's file, if the file was in a named dataset until it left the
// catalogue, and the entry's RSE keeps it. Otherwise it returns nil.
func (s *deletionSurvey) formerMember(e *trash.Entry) (*did.DID, error) {
	element, err := rse.SharedByID(s.v, e.RSE)
	if err != nil {
		return nil, err
	}
	protection, err := element.Protection(s.v)
	if err != nil {
		return nil, err
	}
	if !e.IsReplica() || e.Task == trash.TaskPurge || !e.NeedsOtherCopy(protection) {
		return nil, nil
	}

	isVisible, err := s.maySee(e, element)
	if err != nil {
		return nil, err
	}
	if !isVisible {
		return nil, nil
	}

	_, exists, err := did.Load(s.v, e.File)
	if err != nil {
		return nil, err
	}
	if exists {
		return nil, nil
	}

	snapshot, err := trash.LoadSnapshot(s.v, e.ID)
	if err != nil {
		return nil, err
	}
	isNamed := func(dataset kv.Ref) bool { return s.named[dataset] != nil && s.named[dataset].Created <= e.Deleted }
	if !slices.ContainsFunc(snapshot.Datasets, isNamed) {
		return nil, nil
	}
	return snapshot.DID, nil
}

// maySee reports whether the account owns the file of an entry, or manages the trash of its RSE.
func (s *deletionSurvey) maySee(e *trash.Entry, element *rse.RSE) (bool, error) {
	owns, err := e.IsOwnedBy(s.v, s.issuer)
	if err != nil {
		return false, err
	}
	if owns {
		return true, nil
	}
	return trash.Manages(s.v, s.issuer.Name, element)
}
