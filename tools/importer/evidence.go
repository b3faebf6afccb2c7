package importer

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/checksum"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// The catalogue compares a checksum only with one of the same kind, and stores a kind that the file lacks. A line
// that is outdated, or of another algorithm, would so make every intact copy count as damaged. The import therefore
// adds a checksum to a file that has one only with evidence that both belong to the same content.

// checksumKinds is a set of the three algorithms.
type checksumKinds uint8

const allKinds checksumKinds = 1<<3 - 1

func kindsOf(sums checksum.Sums) (kinds checksumKinds) {
	for n, sum := range [...]string{sums.Adler32, sums.MD5, sums.SHA256} {
		if sum != "" {
			kinds |= 1 << n
		}
	}
	return kinds
}

// newKinds returns the kinds of the checksums that the registration of an item could store.
func (i *item) newKinds() checksumKinds {
	if len(i.replicas) == 0 {
		return 0
	}
	return kindsOf(sumsOf(&i.file))
}

// weighChecksums removes the checksums that lack evidence from the items of a window. It returns the items that are
// not refused.
func (r *importRun) weighChecksums(ctx context.Context, items []*item) ([]*item, error) {
	var dids []client.DIDName
	byFile := map[client.DIDName][]*item{}
	for _, i := range items {
		if i.newKinds() == 0 {
			continue
		}
		if byFile[i.didName()] == nil {
			dids = append(dids, i.didName())
		}
		byFile[i.didName()] = append(byFile[i.didName()], i)
	}
	err := runConcurrently(ctx, r, slices.Collect(slices.Chunk(dids, r.cfg.Batch)), func(ctx context.Context, some []client.DIDName) error {
		known, err := r.lookUpContent(ctx, some)
		if err != nil {
			return err
		}
		for _, name := range some {
			r.weighLines(ctx, byFile[name], known[name])
		}
		return ctx.Err()
	})
	return slices.DeleteFunc(items, func(i *item) bool { return i.refused }), err
}

// weighLines weighs the items of one file in their order. known is the catalogue's entry for the file.
func (r *importRun) weighLines(ctx context.Context, items []*item, known knownDID) {
	planned := known
	for _, i := range items {
		// Requests run concurrently, so a line that contradicts an earlier one could arrive first, and its checksum
		// would then join others that it was never compared with.
		if err := planned.checkIfKnown(&i.file); err != nil && known.checkIfKnown(&i.file) == nil && kindsOf(planned.sums())&^i.newKinds() != 0 {
			i.refused = true
			r.refuseItem(i, "", fmt.Errorf("an earlier line contradicts this one: %w", err))
			continue
		}
		r.weighItem(ctx, i, &planned)
	}
}

// lookUpContent returns the catalogue's entries for some names, as a dry run would have changed them.
func (r *importRun) lookUpContent(ctx context.Context, dids []client.DIDName) (map[client.DIDName]knownDID, error) {
	// A list of replicas costs a fifth of the metadata, but needs valid names, and would read a whole collection.
	known := map[client.DIDName]knownDID{}
	err := r.lookUpReplicas(ctx, dids, known)
	if isItemRefused(err) {
		if known, err = r.lookUpDIDs(ctx, dids); err != nil {
			return nil, err
		}
		err = r.lookUpReplicas(ctx, slices.DeleteFunc(slices.Clone(dids), func(name client.DIDName) bool { return known[name].Type != "FILE" }), known)
	}
	if r.rehearsal == nil {
		return known, err
	}
	for _, name := range dids {
		if planned, found := r.rehearsal.earlier.Peek(name); found {
			d := known[name]
			d.register(&client.NewFile{Bytes: planned.Bytes, Adler32: planned.Adler32, MD5: planned.MD5, SHA256: planned.SHA256})
			known[name] = d
		}
	}
	return known, err
}

// weighItem decides which checksums of an item are registered, and adds them to d, the entry for its file.
func (r *importRun) weighItem(ctx context.Context, i *item, d *knownDID) {
	paths := i.localPaths(d.pfns)
	if i.sha256IsMeta && i.file.SHA256 != "" && d.SHA256 == "" {
		r.weighMetadataSHA256(ctx, i, d, paths)
	}
	if d.checkIfKnown(&i.file) != nil {
		i.advice = adviseOnSize(ctx, i, d, paths)
		return // the server refuses the item
	}
	switch known := kindsOf(d.sums()); {
	case i.newKinds()&^known == 0:
	case known != 0:
		r.weighFurtherChecksum(ctx, i, d, paths)
	case d.Type != "":
		r.weighFirstChecksum(ctx, i, paths)
	case i.sizeIsLocal:
		r.checkLocalSize(ctx, i)
	}
	r.warnOfUnnamedSHA256(i)
	d.register(&i.file)
}

// keepChecksums removes the checksums of all other kinds from an item.
func (i *item) keepChecksums(kinds checksumKinds) {
	for n, sum := range [...]*string{&i.file.Adler32, &i.file.MD5, &i.file.SHA256} {
		if kinds&(1<<n) == 0 {
			*sum = ""
		}
	}
}

// weighFurtherChecksum handles an item with a kind of checksum that its file lacks, although the file has another.
func (r *importRun) weighFurtherChecksum(ctx context.Context, i *item, d *knownDID, paths []string) {
	shared, compare := i.newKinds()&kindsOf(d.sums()), compareWithCopies
	if shared != 0 {
		compare = r.spotCheck // the shared checksum is evidence, unless a copy contradicts the line
	}
	switch found := compare(ctx, paths, d.sums(), sumsOf(&i.file)); {
	case found == confirmed, found == noCopy && shared != 0:
		return
	case found == contradicted:
		r.warnOfLine(i.source, i.itemPosition, "checksums are left out, because a copy that matches the catalogue does not match them: the lines are outdated, or of another algorithm")
	default:
		r.warnOfLine(i.source, i.itemPosition, "checksums are left out, because nothing shows that they belong to the registered files: "+
			"add a checksum that the catalogue knows to each line, or import on a host that has intact copies")
	}
	i.keepChecksums(shared)
	i.fileHasChecksum = true
}

// weighFirstChecksum handles an item whose file is registered without a checksum.
func (r *importRun) weighFirstChecksum(ctx context.Context, i *item, paths []string) {
	switch found := r.spotCheck(ctx, paths, checksum.Sums{Bytes: i.file.Bytes}, sumsOf(&i.file)); {
	case found == contradicted:
		r.warnOfLine(i.source, i.itemPosition, "checksums are left out, because the local copies do not match them: "+
			"if the list is right and the copies are damaged, register the checksums with dapple replica add")
		i.keepChecksums(0)
	case found == noCopy && i.unsized != nil:
		r.addWarning(i, "sizes are taken from the catalogue, and may belong to other content than the list's checksums: check the files with dapple verify", "")
	case found == noCopy && i.sizeIsLocal:
		r.warnOfUnreadSize(i)
	}
}

// checkLocalSize warns if the local file that has given a new file its size may not be the one that the line describes.
func (r *importRun) checkLocalSize(ctx context.Context, i *item) {
	switch r.spotCheck(ctx, []string{i.local}, checksum.Sums{Bytes: i.file.Bytes}, sumsOf(&i.file)) {
	case confirmed:
	case contradicted:
		r.warnOfLine(i.source, i.itemPosition, "sizes are taken from local files that do not match their checksums, so these files will count as damaged: "+
			"the files are incomplete or changed, or the list is of other files or of another algorithm")
	case noCopy:
		r.warnOfUnreadSize(i)
	}
}

func (r *importRun) warnOfUnreadSize(i *item) {
	if isNewerThanList(i.local, r.sources[i.source].Name) {
		r.addWarning(i, "sizes are taken from local files that are newer than the list, and may be incomplete or changed: check the files with dapple verify", "")
	}
}

// weighMetadataSHA256 handles a value that --meta stores as metadata. It may describe something else than the stored
// file, such as its uncompressed content. The line's other checksums are no evidence then.
func (r *importRun) weighMetadataSHA256(ctx context.Context, i *item, d *knownDID, paths []string) {
	others := sumsOf(&i.file)
	if others.SHA256 = ""; !others.HasChecksum() && d.sums().HasChecksum() {
		return // weighFurtherChecksum requires a copy
	}
	switch found := r.spotCheck(ctx, paths, others, sumsOf(&i.file)); {
	case found == contradicted:
		i.file.SHA256 = ""
		r.warnOfLine(i.source, i.itemPosition, "values of sha256 are stored only as metadata, because the local copies have another SHA-256")
	case found == confirmed, slices.Contains(r.cfg.Meta, listing.OtherColumns):
	case others.HasChecksum():
		i.file.SHA256 = ""
		r.addWarning(i, "values of sha256 are stored only as metadata: if they are checksums of the stored files, import the list again without --meta sha256", "")
	default:
		r.addWarning(i, "values of sha256 are stored as checksums too: if they describe something else than the stored files, the files will count as damaged", "")
	}
}

// adviseOnSize returns the remedy if an item and its file have the same strong checksum but different sizes, or "".
func adviseOnSize(ctx context.Context, i *item, d *knownDID, paths []string) string {
	if i.file.Bytes == d.Bytes {
		return ""
	}
	resized := i.file
	resized.Bytes, resized.Adler32 = d.Bytes, ""
	if d.checkAgrees(&resized) != nil || kindsOf(sumsOf(&resized))&kindsOf(d.sums()) == 0 || len(d.rses) == 0 {
		return ""
	}
	if i.sizeIsLocal && compareWithCopies(ctx, paths, checksum.Sums{Bytes: i.file.Bytes}, sumsOf(&i.file)) == contradicted {
		return "The local file does not match its checksum, so it is incomplete or changed"
	}
	name := i.formatDID()
	var commands []string
	for _, rse := range d.rses {
		commands = append(commands, shell.Command("dapple replica delete %s %s", rse, name))
	}
	return fmt.Sprintf("The checksums are equal, so one size is wrong, as after the import of an incomplete download. "+
		"If %d bytes is right, remove the file from the catalogue, and import it again. It keeps its stored copies, but loses its metadata and datasets. "+
		"If a rule locks it, first take it out of that rule's dataset with dapple did detach. Then run: %s", i.file.Bytes, strings.Join(commands, " && "))
}

func (d *knownDID) sums() checksum.Sums {
	return checksum.Sums{Bytes: d.Bytes, Adler32: d.Adler32, MD5: d.MD5, SHA256: d.SHA256}
}

// checkIfKnown is checkAgrees, but accepts any file if d is empty.
func (d *knownDID) checkIfKnown(f *client.NewFile) error {
	if d.Type == "" {
		return nil
	}
	return d.checkAgrees(f)
}

// register changes d as an accepted registration of f changes the catalogue.
func (d *knownDID) register(f *client.NewFile) {
	d.Type, d.Bytes = "FILE", f.Bytes
	d.Adler32, d.MD5, d.SHA256 = cmp.Or(d.Adler32, f.Adler32), cmp.Or(d.MD5, f.MD5), cmp.Or(d.SHA256, f.SHA256)
}
