package did

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// ClosedTotals returns the files and bytes that the datasets under a DID had when they were last closed,
// counting each dataset once. A file counts itself. An unknown DID is CodeDIDNotFound.
func ClosedTotals(v kv.View, scope, name string) (length, size uint64, err error) {
	ref, d, err := Find(v, scope, name)
	if err != nil {
		return 0, 0, err
	}
	return sumDatasets(v, ref, d, func(d *DID) (length, size uint64) { return d.ClosedLength, d.ClosedSize })
}

// Totals returns the current number of files under a DID and the sum of their bytes, counting each dataset
// once. An unknown DID is CodeDIDNotFound.
func Totals(v kv.View, scope, name string) (length, size uint64, err error) {
	ref, d, err := Find(v, scope, name)
	if err != nil {
		return 0, 0, err
	}
	return TotalsOf(v, ref, d)
}

// TotalsOf returns the current number of files under a DID and the sum of their bytes, counting each dataset once. d
// is the DID's record, which the caller has already read.
func TotalsOf(v kv.View, ref kv.Ref, d *DID) (length, size uint64, err error) {
	return sumDatasets(v, ref, d, func(d *DID) (length, size uint64) { return d.Length, d.Size })
}

// sumDatasets sums the lengths and sizes of all datasets under a DID. The function of supplies both numbers for
// one dataset. For a file, sumDatasets returns 1 and the file's size.
func sumDatasets(v kv.View, ref kv.Ref, d *DID, of func(*DID) (length, size uint64)) (length, size uint64, err error) {
	switch d.Type {
	case command.TypeFile:
		return 1, d.Bytes, nil
	case command.TypeDataset:
		length, size = of(d)
		return length, size, nil
	}
	for dataset, err := range Datasets(v, ref, d.Type) {
		if err != nil {
			return 0, 0, err
		}
		d, err := MustLoad(v, dataset)
		if err != nil {
			return 0, 0, err
		}
		files, bytes := of(d)
		length += files
		size += min(bytes, MaxFileBytes-size) // cap the total size at MaxFileBytes, so that the sum cannot overflow
	}
	return length, size, nil
}

// CountChild adds a child to the length and size of its parent d.
func (d *DID) CountChild(child *DID) {
	d.Length++
	if child.Type == command.TypeFile {
		d.Size += child.Bytes
	}
}

// UncountChild subtracts a child from the length and size of its parent d.
func (d *DID) UncountChild(child *DID) {
	d.Length--
	if child.Type == command.TypeFile {
		d.Size -= child.Bytes
	}
}
