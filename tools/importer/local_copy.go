package importer

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/checksum"
)

// spotCheckBytes is the total size of the local files that one import reads only to find mistakes in its lists. A
// higher value finds more mistakes, but makes the import of a large folder take as long as its verification.
const spotCheckBytes = 1 << 30

// finding is the result of comparing the checksums of a line with the local copies of its file.
type finding int

const (
	noCopy       finding = iota // no intact copy could be read
	confirmed                   // an intact copy has the line's checksums
	contradicted                // an intact copy has other checksums
)

func sumsOf(f *client.NewFile) checksum.Sums {
	return checksum.Sums{Bytes: f.Bytes, Adler32: f.Adler32, MD5: f.MD5, SHA256: f.SHA256}
}

// localPFN matches the part of a file:// URL before its path.
var localPFN = regexp.MustCompile(`^file://[^/]*`)

// localPaths returns the paths on this host at which the item's file may be. pfns are those of its registered replicas.
func (i *item) localPaths(pfns []string) (paths []string) {
	if i.local != "" {
		paths = append(paths, i.local)
	}
	pfns = slices.Clone(pfns)
	for _, one := range i.replicas {
		pfns = append(pfns, one.pfn)
		if one.at == nil || !one.at.Deterministic {
			continue
		}
		if folder := localFolder(one.at); folder != "" {
			paths = append(paths, filepath.Join(folder, filepath.FromSlash(one.at.Path(i.file.Scope, i.file.Name))))
		}
	}
	for _, pfn := range pfns {
		if host := localPFN.FindString(pfn); host != "" {
			paths = append(paths, filepath.FromSlash(pfn[len(host):]))
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// compareWithCopies compares the checksums of a line with those files at paths that match known, and so are intact.
func compareWithCopies(ctx context.Context, paths []string, known, line checksum.Sums) finding {
	found := noCopy
	wanted := checksum.Sums{
		Bytes: known.Bytes, Adler32: cmp.Or(known.Adler32, line.Adler32), MD5: cmp.Or(known.MD5, line.MD5), SHA256: cmp.Or(known.SHA256, line.SHA256),
	}
	for _, path := range paths {
		got, ok := readLocal(ctx, path, wanted)
		switch {
		case !ok, checksum.Compare(got, known) != nil:
		case checksum.Compare(got, line) == nil:
			return confirmed
		case known.HasChecksum():
			return contradicted
		default:
			found = contradicted // only its size shows that this copy is intact, so another may confirm the line
		}
	}
	return found
}

// spotCheck is compareWithCopies within the limit of spotCheckBytes.
func (r *importRun) spotCheck(ctx context.Context, paths []string, known, line checksum.Sums) finding {
	if len(paths) == 0 || known.Bytes > spotCheckBytes {
		return noCopy
	}
	// Opening a small file takes as long as reading this much.
	const perFile = 64 << 10
	if cost := int64(known.Bytes) + perFile; r.spotChecked.Add(cost) > spotCheckBytes {
		r.spotChecked.Add(-cost)
		return noCopy
	}
	return compareWithCopies(ctx, paths, known, line)
}

// readLocal returns those checksums of a file that wanted has. ok is false if it cannot read a regular file of that size.
func readLocal(ctx context.Context, path string, wanted checksum.Sums) (sums checksum.Sums, ok bool) {
	info, err := os.Stat(path)
	if err != nil {
		return sums, false
	}
	if !info.Mode().IsRegular() || uint64(info.Size()) != wanted.Bytes {
		return sums, false
	}
	f, err := os.Open(path)
	if err != nil {
		return sums, false
	}
	defer f.Close()
	defer context.AfterFunc(ctx, func() { f.Close() })() // ends the reading of a large file
	sums, err = checksum.NewHasherFor(wanted).Add(f, wanted.Bytes+1)
	return sums, err == nil
}

// isNewerThanList reports whether a local file was modified after the list that names it.
func isNewerThanList(local, list string) bool {
	file, err := os.Stat(local)
	if err != nil {
		return false
	}
	listed, err := os.Stat(list)
	return err == nil && listed.Mode().IsRegular() && file.ModTime().After(listed.ModTime())
}
