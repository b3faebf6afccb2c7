package mover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/dump"
	"github.com/dapple-catalogue/dapple/storage"
)

// A file that looks damaged is declared bad only if that is proven: the storage has sent the same wrong content twice,
// does not send something for every name, and sends another file of the RSE as the catalogue knows it.

const (
	// waitingProofs is the maximum number of files that may wait to be proven damaged. Files that do not fit
	// in the queue are found again later.
	waitingProofs = 100
	// provers is the number of waiting files that are read at a time.
	provers = 2
	// knownDamaged is the time for which a damaged file that was kept is not read again.
	knownDamaged = 24 * time.Hour
	// otherFiles is the number of files of an RSE that are requested in order to find an intact one. At most
	// otherReads of them are read, the smallest first.
	otherFiles, otherReads = 100, 20
	// longestReason is the maximum length of a declaration's reason, in characters.
	longestReason = 255
)

// storedFile is a replica that can be read.
type storedFile struct {
	client.DeletionJob // without a lease
	version            uint64
}

func (f *storedFile) key() string { return f.RSE + " " + f.Scope + ":" + f.Name }

func (f *storedFile) name() client.DIDName { return client.DIDName{Scope: f.Scope, Name: f.Name} }

// declaration names the replica, with a reason that is cut to the length that the catalogue accepts.
func (f *storedFile) declaration(reason string) client.DamagedReplica {
	text := []rune(strings.Join(strings.Fields(reason), " "))
	return client.DamagedReplica{RSE: f.RSE, Scope: f.Scope, Name: f.Name, IfVersion: f.version, Reason: string(text[:min(len(text), longestReason)])}
}

// storedAt returns the replica of a listed file at an RSE, with the PFNs that the mover may use.
func storedAt(r *client.Replicas, rse string, usable func(rse string, pfns []string) []string) storedFile {
	job := client.DeletionJob{Job: client.Job{Scope: r.Scope, Name: r.Name, RSE: rse}, Bytes: r.Bytes, Adler32: r.Adler32, MD5: r.MD5, PFNs: usable(rse, r.RSEs[rse])}
	return storedFile{job, r.Versions[rse]}
}

// suspect remembers a replica that has sent wrong content, or none.
func (m *Mover) suspect(rse string, job *client.Job) {
	select {
	case m.suspects <- client.Job{Scope: job.Scope, Name: job.Name, RSE: rse}:
	default:
	}
}

// proveSuspects looks at the suspects one after the other, until there are no more to come.
func (m *Mover) proveSuspects(ctx context.Context) {
	for one := range m.suspects {
		batch := verifiedBatch{rse: one.RSE}
		files, err := m.stored(ctx, one.RSE, []client.DIDName{{Scope: one.Scope, Name: one.Name}})
		for i := range files {
			if found := m.examine(ctx, &files[i], &batch); found != nil && ctx.Err() == nil {
				m.found.count(&files[i], found)
				m.logFinding(&files[i], found)
			}
		}
		if err != nil && ctx.Err() == nil {
			m.cfg.Logger.Warn("a source looked damaged", "file", one.Scope+":"+one.Name, "rse", one.RSE, "error", err)
		}
	}
}

// stored returns the replicas of files at an RSE that are available, with the PFNs that the mover may use.
func (m *Mover) stored(ctx context.Context, rse string, names []client.DIDName) (files []storedFile, err error) {
	usable, err := m.cfg.UsablePFNs(ctx)
	if err != nil {
		return nil, err
	}
	query := client.ReplicaQuery{DIDs: names, RSEs: rse, Domain: "all", Versions: true, OnlyOwn: true}
	for r, err := range m.cfg.Client.ListReplicas(ctx, query) {
		if errors.Is(err, client.ErrNotFound) { // they have been deleted
			return files, nil
		}
		if err != nil {
			return nil, err
		}
		if len(r.RSEs[rse]) > 0 {
			files = append(files, storedAt(&r, rse, usable))
		}
	}
	return files, nil
}

// errUnproven is a file that looks damaged, although the storage may be the cause.
var errUnproven = errors.New("not declared bad")

// examine reads a file, and adds it to the batch if it is right. It returns what is wrong with the file, and acts
// on that: a changed file is marked, a damaged one is declared bad if that is proven, and any other is put in doubt.
func (m *Mover) examine(ctx context.Context, f *storedFile, batch *verifiedBatch) error {
	if at, known := m.damaged.Load(f.key()); known && time.Since(at.(time.Time)) < knownDamaged {
		return errDeclared
	}
	replica, err := m.replicas.Find(f.PFNs)
	if err != nil {
		return err
	}
	sums := checkedOf(&f.DeletionJob)
	if hasChecksum(&f.DeletionJob) {
		err = m.readWhole(ctx, replica, &f.DeletionJob)
	} else {
		sums, err = m.firstChecksums(ctx, f, replica)
	}
	switch {
	case err == nil:
		m.remember(f)
		batch.add(f, sums, false)
		return nil
	case !errors.Is(err, storage.ErrDamaged) && !errors.Is(err, storage.ErrMissing):
		return err
	}
	if away := m.checkStorage(ctx, f.RSE); away != nil {
		return away
	}
	switch claimed, failed := m.claimedAt(ctx, f.name()); {
	case failed != nil || claimed[f.RSE]: // a stranger's word is no reason to act
		return errors.Join(err, failed)
	case errors.Is(err, storage.ErrMissing):
		return errors.Join(err, m.doubt(ctx, f, command.ReasonNotFound))
	}
	return m.judge(ctx, f, replica, err)
}

// errDeclared is a damaged file that the catalogue knows of.
var errDeclared = fmt.Errorf("%w, and was declared", storage.ErrDamaged)

// judge decides about a file that is not what the catalogue says.
func (m *Mover) judge(ctx context.Context, f *storedFile, replica storage.Replica, wrong error) error {
	err := m.confirm(ctx, replica, wrong)
	if err == nil {
		err = m.checkUnchanged(ctx, f, replica, difference(wrong))
	}
	if err == nil {
		if err = m.checkDeclarable(ctx, f.RSE); err == nil {
			err = m.prove(ctx, f, replica, wrong)
		}
		if err != nil {
			err = errors.Join(err, m.doubt(ctx, f, command.ReasonReadOnce+difference(wrong)))
		}
	}
	if err == nil { // a person may have edited the file during the proof
		err = m.checkUnchanged(ctx, f, replica, difference(wrong))
	}
	if errors.Is(err, errChanged) {
		return err
	}
	if err != nil {
		return fmt.Errorf("%w (%w): %w", errUnproven, wrong, err)
	}
	declaration := f.declaration(command.ReasonReadTwice + difference(wrong))
	state, err := m.cfg.Client.DeclareDamaged(ctx, declaration)
	if errors.Is(err, client.ErrDenied) || errors.Is(err, client.ErrBlocked) { // another site's RSE, or too many files
		err = errors.Join(err, m.doubt(ctx, f, declaration.Reason))
	}
	if err != nil {
		return fmt.Errorf("%w (%w): %w", errUnproven, wrong, err)
	}
	if state == stateSuspicious {
		m.damaged.Store(f.key(), time.Now())
	}
	m.declared.Add(1)
	m.cfg.Logger.Warn("damaged replica", "file", f.Scope+":"+f.Name, "rse", f.RSE, "declared", state, "error", wrong)
	return errDeclared
}

// doubt reports a replica as suspicious, so that no deletion relies on it. A replica that has been replaced or deleted
// since it was listed is left alone.
func (m *Mover) doubt(ctx context.Context, f *storedFile, reason string) error {
	now, err := m.stored(ctx, f.RSE, []client.DIDName{f.name()})
	if err != nil || len(now) == 0 || now[0].version != f.version {
		return err
	}
	_, err = m.cfg.Client.DeclareSuspiciousAt(ctx, f.RSE, []client.DIDName{f.name()}, f.declaration(reason).Reason)
	return err
}

// difference says how a file differs from the catalogue.
func difference(wrong error) string {
	return strings.TrimPrefix(strings.TrimPrefix(wrong.Error(), storage.ErrDamaged.Error()+": "), errCorrupt.Error()+": ")
}

// logFinding logs what is wrong with a file, unless judge has done so.
func (m *Mover) logFinding(f *storedFile, found error) {
	log := m.cfg.Logger.With("file", f.Scope+":"+f.Name, "rse", f.RSE, "error", found)
	switch {
	case found == nil, errors.Is(found, errDeclared):
	case errors.Is(found, errChanged):
		log.Warn("changed replica")
	case errors.Is(found, storage.ErrMissing):
		log.Warn("missing replica")
	case errors.Is(found, storage.ErrDamaged):
		log.Warn("a replica looks damaged")
	default:
		log.Warn("a file cannot be checked")
	}
}

func (m *Mover) confirm(ctx context.Context, replica storage.Replica, shown error) error {
	return m.awaitWithin(ctx, m.cfg.Stall, func(ctx context.Context) error { return replica.Confirm(ctx, shown) }, replica)
}

// stateSuspicious is the state declared for a damaged replica if it is the only readable one.
const stateSuspicious = "SUSPICIOUS"

// prove returns an error unless a file is surely damaged, as reading it has shown.
func (m *Mover) prove(ctx context.Context, f *storedFile, replica storage.Replica, shown error) error {
	again := m.readWhole(ctx, replica, &f.DeletionJob)
	if again == nil || again.Error() != shown.Error() {
		return fmt.Errorf("the storage sent something else the second time: %w", cmp.Or(again, errors.New("the right file")))
	}
	if err := m.confirm(ctx, replica, shown); err != nil {
		return err
	}
	return m.findWhole(ctx, f)
}

// remember keeps the smallest file of each RSE that was as it should be, for findWhole.
func (m *Mover) remember(f *storedFile) {
	if f.Bytes == 0 || f.Adler32 == "" && f.MD5 == "" {
		return
	}
	if known, found := m.whole.Load(f.RSE); !found || f.Bytes < known.(*storedFile).Bytes {
		m.whole.Store(f.RSE, f)
	}
}

// findWhole returns an error unless another file at the RSE can be read and is as it should be. Else the storage may be
// broken, and not the file. An RSE without another file is believed.
func (m *Mover) findWhole(ctx context.Context, but *storedFile) error {
	if known, found := m.whole.Load(but.RSE); found {
		if f := known.(*storedFile); f.key() != but.key() && m.isWhole(ctx, f) {
			return nil
		}
		m.whole.Delete(but.RSE)
	}
	files, _, err := m.page(ctx, but.RSE, "", otherFiles)
	if err != nil {
		return err
	}
	files = slices.DeleteFunc(files, func(f storedFile) bool { return f.Bytes == 0 || f.key() == but.key() || f.Adler32 == "" && f.MD5 == "" })
	slices.SortStableFunc(files, func(a, b storedFile) int { return cmp.Compare(a.Bytes, b.Bytes) })
	files = files[:min(len(files), otherReads)]
	for i := range files {
		if m.isWhole(ctx, &files[i]) {
			m.remember(&files[i])
			return nil
		}
	}
	if len(files) > 0 {
		return fmt.Errorf("none of %d other files at %s can be read and is as it should be: find out what is wrong with the storage", len(files), but.RSE)
	}
	return nil
}

func (m *Mover) isWhole(ctx context.Context, f *storedFile) bool {
	replica, err := m.replicas.Find(f.PFNs)
	return err == nil && m.readWhole(ctx, replica, &f.DeletionJob) == nil
}

// page returns the next replicas at an RSE that are available, and where those behind them begin, "" at the end.
func (m *Mover) page(ctx context.Context, rse, after string, size int) (files []storedFile, next string, err error) {
	var names []client.DIDName
	for next = after; len(names) == 0; {
		names, next, err = m.names(ctx, rse, next, size)
		if err != nil || next == "" {
			break
		}
	}
	if err != nil || len(names) == 0 {
		return nil, next, err
	}
	files, err = m.stored(ctx, rse, names)
	return files, next, err
}

// names is page for the names of the files. A node that is behind might know none.
func (m *Mover) names(ctx context.Context, rse, after string, size int) (names []client.DIDName, next string, err error) {
	list, err := m.cfg.Client.Reading(client.Reads{Level: client.Linearizable}).DumpReplicaPage(ctx, rse, after, size)
	if err != nil {
		return nil, "", err
	}
	defer list.Close()
	err = dump.EachLine("replicas at "+rse, list, func(number int, line []byte) error {
		if number > size {
			return errors.New("the node sends all replicas instead of a page: upgrade it")
		}
		r, err := dump.ParseReplica(string(line))
		if err == nil && r.State == stateAvailable {
			names = append(names, client.DIDName{Scope: r.Scope, Name: r.Name})
		}
		return err
	})
	return names, list.Next, err
}
