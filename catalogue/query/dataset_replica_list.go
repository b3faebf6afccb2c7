package query

import (
	"cmp"
	"iter"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// DatasetReplica holds the number and size of a dataset's files that are available at an RSE.
type DatasetReplica struct {
	Scope, Name string
	RSE         *rse.RSE
	// Length and Bytes describe the whole dataset. AvailableLength and AvailableBytes count its files that are
	// available at the RSE.
	Length, Bytes                   uint64
	AvailableLength, AvailableBytes uint64
	// Created is the time at which the first of these replicas was registered. Updated is the time of the
	// last change to any of them, and Accessed the time of the last read, or 0.
	Created, Updated, Accessed int64
}

// Complete reports whether all files of the dataset are available.
func (r *DatasetReplica) Complete() bool { return r.AvailableLength == r.Length }

func (r *DatasetReplica) add(bytes uint64, replica *did.Replica) {
	if r.AvailableLength == 0 || replica.Created < r.Created {
		r.Created = replica.Created
	}
	r.AvailableLength++
	r.AvailableBytes += bytes
	r.Updated = max(r.Updated, replica.Updated)
	r.Accessed = max(r.Accessed, replica.Accessed)
}

// DatasetReplicas returns one row for every RSE at which files of a dataset are available, and none if the DID
// is not a dataset. If deep is set, rows follow for the RSEs that have archives with these files. Unless most
// is 0, only the first most files are counted.
func DatasetReplicas(v kv.View, scope, name string, deep bool, most int) iter.Seq2[*DatasetReplica, error] {
	return kv.Rows(func(yield func(*DatasetReplica) bool) error {
		id, found, err := account.FindScopeID(v, scope)
		if err != nil || !found {
			return err
		}
		dataset := kv.Ref{Scope: id, Name: name}
		d, found, err := did.Load(v, dataset)
		if err != nil || !found || d.Hidden || d.Type != command.TypeDataset {
			return err
		}
		tallies, err := tallyDataset(v, dataset, deep, most)
		if err != nil {
			return err
		}
		for _, t := range tallies {
			r := t.replica
			if r.RSE, err = rse.ByID(v, t.rse); err != nil {
				return err
			}
			if r.RSE.Deleted != 0 {
				continue
			}
			r.Scope, r.Name, r.Length, r.Bytes = scope, name, d.Length, d.Size
			if !yield(&r) {
				return nil
			}
		}
		return nil
	})
}

// tallyDataset sums up the available files of a dataset and, if deep is set, those that are available in archives.
func tallyDataset(v kv.View, dataset kv.Ref, deep bool, most int) ([]rseTally, error) {
	own, archived := datasetTally{}, datasetTally{}
	file, read := &did.DID{}, 0
	for child, err := range did.ChildRefs(v, dataset) {
		if err != nil {
			return nil, err
		}
		found, err := did.LoadInto(v, child.Ref, file)
		if err != nil {
			return nil, err
		}
		if !found {
			continue
		}
		for i := range file.Replicas {
			own.add(file.Bytes, &file.Replicas[i])
		}
		if deep && file.Constituent {
			if err := archived.addArchives(v, child.Ref, file.Bytes); err != nil {
				return nil, err
			}
		}
		if read++; read == most {
			break
		}
	}
	return append(own.rses, archived.rses...), nil
}

// datasetTally sums up the available files by RSE, in ascending order of number.
type datasetTally struct{ rses []rseTally }

type rseTally struct {
	rse     uint32
	replica DatasetReplica
}

// add counts a replica of a file if it is available.
func (t *datasetTally) add(bytes uint64, r *did.Replica) {
	if r.State != command.StateAvailable {
		return
	}
	i, found := slices.BinarySearchFunc(t.rses, r.RSE, func(x rseTally, rse uint32) int { return cmp.Compare(x.rse, rse) })
	if !found {
		t.rses = slices.Insert(t.rses, i, rseTally{rse: r.RSE})
	}
	t.rses[i].replica.add(bytes, r)
}

// addArchives counts a file once at every RSE at which an archive with the file is available.
func (t *datasetTally) addArchives(v kv.View, file kv.Ref, bytes uint64) error {
	var counted []uint32
	return did.ScanArchiveRefs(v, file, func(archive kv.Ref) (bool, error) {
		d, err := did.MustLoad(v, archive)
		if err != nil {
			return false, err
		}
		for i := range d.Replicas {
			if rse := d.Replicas[i].RSE; d.Replicas[i].State == command.StateAvailable && !slices.Contains(counted, rse) {
				counted = append(counted, rse)
				t.add(bytes, &d.Replicas[i])
			}
		}
		return true, nil
	})
}

// DatasetsAtRSE returns the datasets that have available files at an RSE, in order. It reads all
// attachments of the catalogue, but keeps only one dataset in memory. A row is valid until the next step.
func DatasetsAtRSE(v kv.View, name string) iter.Seq2[*DatasetReplica, error] {
	return kv.Rows(func(yield func(*DatasetReplica) bool) error {
		rse, err := rse.Get(v, name)
		if err != nil {
			return err
		}
		names := kv.ScopeNames{}
		for found, err := range availableAt(v, rse) {
			if err != nil {
				return err
			}
			d, err := did.MustLoad(v, found.dataset)
			if err != nil {
				return err
			}
			if d.Hidden {
				continue
			}
			full, err := did.NameOf(v, names, found.dataset)
			if err != nil {
				return err
			}
			r := &found.replica
			r.Scope, r.Name, r.Length, r.Bytes = full.Scope, full.Name, d.Length, d.Size
			if !yield(r) {
				return nil
			}
		}
		return nil
	})
}

// availableDataset is a dataset with the sum of its files that are available at an RSE.
type availableDataset struct {
	dataset kv.Ref
	replica DatasetReplica
}

type attachment struct {
	parent kv.Ref
	child  did.ChildRef
}

func parseAttachment(key, value []byte) (a attachment, err error) {
	parent, rest, err := kv.ParseRef0(key[1:])
	if err != nil {
		return a, err
	}
	child, err := kv.ParseRef(rest)
	if err != nil {
		return a, err
	}
	record, err := did.ParseAttachment(value)
	return attachment{parent, did.ChildRef{Ref: child, Type: record.Child}}, err
}

func availableAt(v kv.View, at *rse.RSE) iter.Seq2[*availableDataset, error] {
	return kv.Rows(func(yield func(*availableDataset) bool) error {
		if counters, err := rse.GetCounters(v, at.ID); err != nil || counters.Of(command.StateAvailable).Files == 0 {
			return err
		}
		file, current := &did.DID{}, &availableDataset{}
		finish := func() (more bool) { return current.replica.AvailableLength == 0 || yield(current) }
		low := []byte{kv.TableAttachment}
		for a, err := range kv.Records(v, low, kv.PrefixEnd(low), parseAttachment) {
			if err != nil {
				return err
			}
			if a.child.Type != command.TypeFile {
				continue
			}
			if a.parent != current.dataset {
				if !finish() {
					return nil
				}
				*current = availableDataset{a.parent, DatasetReplica{RSE: at}}
			}
			found, err := did.LoadInto(v, a.child.Ref, file)
			if err != nil {
				return err
			}
			if !found {
				continue
			}
			if i, found := file.Replica(at.ID); found && file.Replicas[i].State == command.StateAvailable {
				current.replica.add(file.Bytes, &file.Replicas[i])
			}
		}
		finish()
		return nil
	})
}
