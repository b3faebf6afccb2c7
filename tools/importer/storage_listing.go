package importer

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// errNoDestination is the error for a storage listing that is imported without --scope and --rse.
// It ends the import.
var errNoDestination = errors.New("names no scope and no RSE: give them with --scope and --rse")

// newListingReader returns the reader for a storage listing with one path per line, such as the
// output of md5sum. head is the beginning of the listing.
func (o parseOptions) newListingReader(f listing.Form, head []byte) listReader {
	calledSHA256 := listing.HasSHA256Comment(head)
	return func(name string, from io.Reader, visit func(entry) error) error {
		if o.scope == "" || o.rse == "" {
			return fmt.Errorf("%s: the output of %s %w", name, f.Name, errNoDestination)
		}
		if f.Ambiguous {
			return fmt.Errorf("%s: the numbers at the start of the lines can be sizes or parts of names: "+
				"for sizes, list the files with rclone lsl; for names, put ./ before each line", name)
		}
		if len(o.Meta) > 0 {
			o.warn(1, "a storage listing has no metadata: if this is a table, choose its names with --column 'TITLE=name'")
		}
		isOtherAlgorithm := listing.NamesOtherAlgorithm(name)
		return dump.EachLine(name, from, func(number int, text []byte) error {
			line := string(text)
			if f.Padded && strings.Contains(line, "://") {
				line = strings.TrimRight(line, " \t")
			}
			e, err := f.Parse(line)
			if err == nil && (e.Path == "" || e.IsDir) {
				return nil
			}
			// Other algorithms have 64 digits too, and only the name of a manifest tells them apart.
			if isOtherAlgorithm && e.SHA256 != "" && !e.CalledSHA256 {
				e.SHA256, e.Unusable = "", true
			}
			return visit(entry{number: number, length: len(text), read: func() (*item, error) {
				if err != nil {
					return nil, err
				}
				e.CalledSHA256 = e.CalledSHA256 || calledSHA256
				return o.listedItem(f, line, &e)
			}})
		})
	}
}

// listedItem checks the entry in a line of a storage listing, and converts it to an item.
func (o parseOptions) listedItem(f listing.Form, line string, e *listing.Entry) (*item, error) {
	if e.PathIsChecksum {
		return nil, e.Refusal
	}
	i, err := o.storedItem(e)
	if err != nil {
		return nil, err
	}

	if e.Refusal != nil {
		i.doubts = append(i.doubts, e.Refusal.Error())
	}
	i.endsInSpace, i.padded = line != strings.TrimRight(line, " \t"), f.Padded
	// hashdeep's header calls the path filename, which in a table is only the name.
	i.replicas[0].pathIsSpare = f.Name == listing.Hashdeep
	return i, nil
}

// isStoredObject reports whether a JSON object comes from rclone lsjson.
func isStoredObject(text []byte) bool {
	return bytes.Contains(text, []byte(`"IsDir"`)) && bytes.Contains(text, []byte(`"Path"`))
}

// parseStoredObject parses an object from rclone lsjson. It returns nil for a folder.
func (o parseOptions) parseStoredObject(text []byte) (*item, error) {
	if o.scope == "" || o.rse == "" {
		return nil, fmt.Errorf("the output of rclone lsjson %w", errNoDestination)
	}
	e, err := listing.ParseObject(text)
	if err != nil || e.IsDir {
		return nil, err
	}
	return o.storedItem(&e)
}

var errNoSize = errors.New("the list has no size for it, and the catalogue does not know it")

// storedItem converts an entry of a storage listing to an item. The listed path serves as the
// file's name until resolveListedPath derives the real one.
func (o parseOptions) storedItem(e *listing.Entry) (*item, error) {
	if !utf8.ValidString(e.Path) {
		return nil, fmt.Errorf("%q is not in UTF-8: save the list in that encoding, or rename the file", e.Path)
	}
	name := strings.TrimPrefix(e.Path, "./")
	i := &item{
		file:     client.NewFile{Scope: o.scope, Name: name, Bytes: e.Bytes, Adler32: e.Adler32, MD5: e.MD5, SHA256: e.SHA256},
		replicas: []replica{{rse: o.rse, state: "A", path: name, hasWindowsPath: isWindowsPath(e.Path)}},
		stored:   true, isKey: e.IsKey, unusable: e.Unusable, calledSHA256: e.CalledSHA256,
	}
	if e.Scheme != "" {
		i.replicas[0].url = &replicaURL{Location: e.Location, namesFile: true}
	}
	if !e.Sized {
		i.unsized = errNoSize
	}
	return i, nil
}

// resolveListedPath derives a file's name, and its path at the RSE at, from the path in a storage listing. If the
// listing has no size, it reads the size from the local file. at is nil if the import only previews its input,
// without a cluster.
func (r *importRun) resolveListedPath(i *item, at *rse.RSE) error {
	listed, own := i.file.Name, localFolder(at)
	if i.isKey && at != nil {
		listed = belowFolderInBucket(listed, at)
	}

	folders := []string{".", filepath.Dir(r.sources[i.source].Name)}
	switch {
	case r.cfg.Folder != "":
		folders = []string{r.cfg.Folder}
	case own != "":
		folders = []string{own}
	}
	// After a checksum, further spaces begin the name in the output of md5sum, but not in a manifest.
	if trimmed := strings.TrimLeft(listed, " \t"); trimmed != listed && i.unsized != nil && !existsIn(folders, listed) && existsIn(folders, trimmed) {
		listed = strings.TrimPrefix(trimmed, "./")
	}
	// White space at the end of a line belongs to the name only if such a file exists, or may exist elsewhere.
	if trimmed := strings.TrimRight(listed, " \t"); i.endsInSpace && trimmed != listed && !existsIn(folders, listed) &&
		(i.padded || !i.pathNames && !r.cfg.PathNames || existsIn(folders, trimmed)) {
		listed = trimmed
	}
	local := findLocal(i, listed, folders)
	if i.local == "" && own != "" && i.unsized == nil {
		r.addWarning(i, "listed files are not in the folder of their RSE: if the listing is of a folder below it, name that with --folder", local)
	}
	relative, found := relativePath(listed, local, r.cfg.Folder, own, at)
	if !found {
		return fmt.Errorf("%s is not in the folder of %s: name the folder that stands for the RSE with --folder", listed, i.replicas[0].rse)
	}
	i.replicas[0].path, i.file.Name = relative, nameAtPath(i.file.Scope, relative, at)
	return nil
}

// belowFolderInBucket returns a key without the folder that an RSE has in its bucket, if the key begins with that.
func belowFolderInBucket(key string, at *rse.RSE) string {
	for _, p := range at.Protocols {
		_, folder, hasFolder := strings.Cut(strings.Trim(p.Prefix, "/"), "/")
		if below, isBelow := strings.CutPrefix(key, folder+"/"); p.Scheme == "s3" && hasFolder && isBelow {
			return below
		}
	}
	return key
}

// nameAtPath returns the name for which a deterministic RSE computes a path, or else the path itself. at may be nil.
func nameAtPath(scope, relative string, at *rse.RSE) string {
	for rest, more := relative, at != nil && at.Deterministic; more; _, rest, more = strings.Cut(rest, "/") {
		if samePath(at.Path(scope, rest), relative) {
			return rest
		}
	}
	return relative
}

// localFolder returns the folder of an RSE on this host, or "".
func localFolder(at *rse.RSE) string {
	for n := 0; at != nil && n < len(at.Protocols); n++ {
		if p := at.Protocols[n]; p.Scheme == "file" {
			if info, err := os.Stat(p.Prefix); err == nil && info.IsDir() {
				return p.Prefix
			}
		}
	}
	return ""
}

func existsIn(folders []string, listed string) bool {
	trial := item{unsized: errNoSize}
	findLocal(&trial, listed, folders)
	return trial.unsized == nil
}

// findLocal returns the absolute path that a listed file would have in folders[0]. It sets item.local to the
// file in the first of the folders that has one, and reads a missing size from that file.
func findLocal(i *item, listed string, folders []string) (first string) {
	for _, folder := range folders {
		local := filepath.FromSlash(listed)
		if !filepath.IsAbs(local) {
			local = filepath.Join(folder, local)
		}
		if first == "" {
			// Abs fails only if the working directory is unknown. The empty result then matches no RSE's folder.
			first, _ = filepath.Abs(local)
		}
		if info, err := os.Stat(local); err == nil && info.Mode().IsRegular() {
			if i.local = local; i.unsized != nil {
				i.file.Bytes, i.unsized, i.sizeIsLocal = uint64(info.Size()), nil, true
			}
			break
		}
	}
	if i.unsized != nil {
		i.unsized = fmt.Errorf("%w. There is no file %q either: name the folder with --folder, or list it with rclone lsjson -R --hash", i.unsized, first)
	}
	return first
}

// relativePath returns the path of a file from a storage listing, relative to the folder of its RSE. listed is the
// path in the listing, and local the file's absolute path on this host. It tries two folders: own, the RSE's folder
// on this host, and then named, the folder that the user has given (Config.Folder).
func relativePath(listed, local, named, own string, at *rse.RSE) (string, bool) {
	for _, folder := range []string{own, named} {
		if absolute, err := filepath.Abs(folder); err == nil && folder != "" {
			if relative, err := filepath.Rel(absolute, local); err == nil && filepath.IsLocal(relative) {
				return filepath.ToSlash(relative), true
			}
		}
	}
	if !path.IsAbs(listed) || at == nil {
		return strings.TrimLeft(listed, "/"), true
	}
	return belowPrefix(listed, at)
}

// belowPrefix returns an absolute path relative to the prefix of one of an RSE's protocols.
func belowPrefix(absolute string, at *rse.RSE) (string, bool) {
	for _, p := range at.Protocols {
		if relative, found := strings.CutPrefix(path.Clean(absolute), strings.TrimSuffix(path.Clean("/"+p.Prefix), "/")+"/"); found {
			return relative, true
		}
	}
	return "", false
}

func samePath(one, other string) bool { return path.Clean("/"+one) == path.Clean("/"+other) }
