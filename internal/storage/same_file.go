package storage

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path"
	"slices"
	"strings"
)

// ErrShared means that two replicas are the same stored file.
var ErrShared = errors.New("another replica is the same file")

// CheckLinked returns ErrShared if the local replica r and one of the replicas in others are the same file on disk,
// because a link or a mount makes their folders the same.
func CheckLinked(r Replica, others []Replica) error {
	if slices.ContainsFunc(others, func(other Replica) bool { return isSameInode(r, other, path.Dir) }) {
		return ErrShared
	}
	return nil
}

// ProbeShared returns ErrShared if r is the same stored file as one of the others, under any address. It writes an
// empty file next to r, and checks whether that file appears next to the others. It returns another error if a
// storage fails to respond. A storage that is full or refuses the write must still allow deletions, so there
// ProbeShared detects only links.
func ProbeShared(ctx context.Context, r Replica, others []Replica) error {
	// First check whether one of the others is a hard link to the file.
	if slices.ContainsFunc(others, func(other Replica) bool { return isSameInode(r, other, path.Clean) }) {
		return ErrShared
	}
	probed, can := r.(prober)
	if err := CheckLinked(r, others); err != nil || !can {
		return err
	}
	err := probed.probe(ctx, func(name string) error {
		for _, other := range others {
			if has, err := hasBeside(ctx, other, name); has {
				return ErrShared
			} else if err != nil && !IsRefused(err) {
				return err
			}
		}
		return nil
	})
	if IsFull(err) || IsRefused(err) {
		return nil
	}
	return err
}

// isSameInode reports whether a and b are local files with the same base name whose paths lead to the same
// inode. The function part is applied to both paths first: path.Clean compares the files, and path.Dir their
// folders.
func isSameInode(a, b Replica, part func(name string) string) bool {
	one, local := a.(*folderReplica)
	other, alsoLocal := b.(*folderReplica)
	if !local || !alsoLocal || path.Base(one.name) != path.Base(other.name) {
		return false
	}
	here, err := one.root.Stat(part(one.name))
	if err != nil {
		return false
	}
	there, err := other.root.Stat(part(other.name))
	return err == nil && os.SameFile(here, there)
}

// A prober is a replica that can test whether another URL leads to its folder. probe creates an empty file next to
// the replica, calls look with that file's name so that look can search for it elsewhere, and deletes the file. It
// does nothing if the replica's file does not exist.
type prober interface {
	probe(ctx context.Context, look func(name string) error) error
}

func (r *folderReplica) probe(_ context.Context, look func(name string) error) error {
	if r.root.outer.isAbsent(r.name) {
		return nil
	}
	if _, err := r.root.Lstat(r.name); err != nil {
		return ignoreMissing(err)
	}
	name := partName()
	probe := path.Join(path.Dir(r.name), name)
	defer func() { _ = r.root.Remove(probe) }()
	if err := r.root.change(probe, func(root *os.Root, name string) error { return root.WriteFile(name, nil, 0o644) }); err != nil {
		return err
	}
	return look(name)
}

func (r *webReplica) probe(ctx context.Context, look func(name string) error) error {
	if holder, err := r.findHolder(ctx); holder == "" {
		return err
	}
	probe := &webReplica{web: r.web, url: parentOf(r.url)}
	folder, name := probe.url.Path, partName()
	probe.url.Path = folder + name
	defer func() {
		after, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
		defer cancel()
		_ = probe.removeName(after)
	}()
	err := probe.sendPut(ctx, &Content{}, nil)
	// The test file's name begins with a dot, which some servers refuse. Retry without the dot.
	if hasWebStatus(err, http.StatusBadRequest, http.StatusForbidden) {
		name = strings.TrimPrefix(name, ".")
		probe.url.Path = folder + name
		err = probe.sendPut(ctx, &Content{}, nil)
	}
	if err != nil {
		return fmt.Errorf("%s exists, and may be the source itself: %w", formatURL(r.url), err)
	}
	return look(name)
}

// probeApart returns an error if r, the destination of an upload, already exists and is the same stored file as the
// upload's source, from. The upload would then overwrite its own source.
func (r *webReplica) probeApart(ctx context.Context, from Replica) error {
	// Ignore an error from the lookup: the upload that follows reports a fault of the storage.
	if holder, _ := r.findHolder(ctx); holder == "" {
		return nil
	}
	return r.probe(ctx, func(name string) error { return checkApart(ctx, from, formatURL(r.url), name) })
}

// checkApart returns an error if a copy's source and destination are the same file under two addresses. That
// happens if a server has two ports, or serves a folder of this host. beside names a file that was just written
// next to the destination; checkApart looks for it next to the source.
func checkApart(ctx context.Context, from Replica, to, beside string) error {
	same, err := hasBeside(ctx, from, beside)
	if same {
		return fmt.Errorf("%s is the source itself, so it would not be a second copy: correct the protocols of one RSE", to)
	}
	if hasWebStatus(err) {
		return nil
	}
	return err
}

// hasBeside reports whether the folder that contains the replica r also has a file with the given name.
func hasBeside(ctx context.Context, r Replica, name string) (bool, error) {
	switch r := r.(type) {
	case *webReplica:
		u := parentOf(r.url)
		u.Path += name
		return r.exists(ctx, u)
	case *folderReplica:
		_, err := r.root.Lstat(path.Join(path.Dir(r.name), name))
		return err == nil, ignoreMissing(err)
	}
	return false, nil
}

// CheckSpelling returns ErrShared if a local replica's path matches a file or folder on disk only because the disk
// ignores case. That file may belong to another replica. It skips files in the trash, where names cannot collide
// because each file has a folder of its own.
func CheckSpelling(file Replica) error {
	r, local := file.(*folderReplica)
	if !local || strings.Contains(r.path, "/"+TrashFolder+"/") {
		return nil
	}
	return r.checkSpelling(r.name, ErrShared)
}

// respellEmptyFolders returns an error if a component of the path folder exists on the disk in different case, and has
// files. If it has none, as after a rename, respellEmptyFolders makes it again with the right spelling.
func (r *folderReplica) respellEmptyFolders(folder string) error {
	refusal := errors.New("not written")
	err := r.checkSpelling(folder, refusal)
	if !errors.Is(err, refusal) {
		return err
	}
	outermost := *r
	for outermost.name = folder; r.checkSpelling(path.Dir(outermost.name), refusal) != nil; {
		outermost.name = path.Dir(outermost.name)
	}
	if !outermost.removeEmptyFolders() {
		return err
	}
	if err := r.root.MkdirAll(folder, folderMode); err != nil {
		return err
	}
	return r.checkSpelling(folder, refusal)
}

// checkSpelling returns an error that wraps refusal if a component of the path at exists on the disk in different
// case. It lists folders only on a disk that ignores case.
func (r *folderReplica) checkSpelling(at string, refusal error) error {
	for ; at != "."; at = path.Dir(at) {
		folder, name := path.Split(at)
		other := strings.ToUpper(name)
		if other == name {
			other = strings.ToLower(name)
		}
		if other == name {
			continue
		}
		if r.root.outer.isAbsent(folder + other) {
			return nil
		}
		if _, err := r.root.Lstat(folder + other); err != nil {
			return nil //nolint:nilerr // the disk tells the two names apart
		}
		listed, err := r.root.Open(path.Dir(at))
		if err != nil {
			return err
		}
		names, err := listed.Readdirnames(0)
		if err = errors.Join(err, listed.Close()); err != nil {
			return err
		}
		if i := slices.IndexFunc(names, func(one string) bool { return strings.EqualFold(one, name) }); i >= 0 && !slices.Contains(names, name) {
			return fmt.Errorf("%w: the disk ignores case, and in %s it takes %s for its %s", refusal, r.path, name, names[i])
		}
	}
	return nil
}
