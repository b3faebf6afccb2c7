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
	// Created is the time at which the first of the dataset's available file replicas at the RSE was registered.
	// Updated is the time of the last change to any of them, and Accessed the time of the last read, or 0.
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

// DatasetReplicas returns one row for every RSE at which files of a dataset are available, and none if the DID is
// not a dataset. If deep is set, rows follow for the RSEs that have archive files, such as ZIP files, that contain
// the dataset's files. Unless most is 0, only the first most files are counted.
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

// tallyDataset sums up the available files of a dataset and, if deep is set, those that are contained in available
// archive files, such as ZIP files.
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

// datasetTally sums up a dataset's available files per RSE. rses is sorted by the RSEs' internal numbers.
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

// addArchives counts a file once at every RSE that has an available replica of an archive file, such as a ZIP file,
// that contains it.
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
