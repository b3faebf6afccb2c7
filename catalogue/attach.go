package catalogue

import (
	"cmp"
	"regexp"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// attacher checks and collects attachments, and the replicas of files that the same command registers.
type attacher struct {
	*didChanges
	ignoreDuplicate bool
	// intoClosed allows attaching DIDs to closed collections too, if the command's issuer may reopen them.
	intoClosed bool
	// named holds the kinds of change that the command's issuer is already known to be allowed to make to the
	// collections named in the request. For these collections, the permission for such a change is not checked
	// again.
	named    didEffect
	rses     []*filesAtRSE // the files to register, grouped by RSE in the order of the request
	atRSEs   map[string]*filesAtRSE
	firstRSE map[did.FullName]*filesAtRSE // the first RSE at which a file is registered
	plans    []*replicaPlan
	twice    *did.FullName
	ignored  ignoredKeys
}

// write stores all changes: replicas first, because the attachments rely on their files.
func (a *attacher) write(tx changes.Tx) error {
	if err := a.authorizeChanges(); err != nil {
		return err
	}
	for _, plan := range a.plans {
		if err := plan.write(tx, a.at); err != nil {
			return err
		}
	}
	return a.writeAuthorized(tx)
}

func (a *attacher) checkResult() error {
	if a.work.Limited {
		if err := a.checkCycles(); err != nil {
			return err
		}
	}
	if err := a.checkMetadataSizes(); err != nil {
		return err
	}
	return a.checkEvents()
}

// checkRSEName refuses an RSE that does not exist. "" is accepted.
func (c *didChanges) checkRSEName(name string) error {
	if name == "" || c.rses[name] {
		return nil
	}
	if _, err := rse.Get(c.v, name); err != nil {
		return c.schema.MissingRSE(name, err)
	}
	c.rses[name] = true
	return nil
}

// attachTo checks and collects the attachments to one DID.
func (a *attacher) attachTo(r *command.Attachment) error {
	if err := a.checkRSEName(r.Rse); err != nil {
		return err
	}
	parent, err := a.requireDID(r.Scope, r.Name)
	if err != nil {
		return err
	}
	parent.allowed |= a.named
	a.noteUnregistered(r, parent.did.Type)
	name, children := did.FullName{Scope: r.Scope, Name: r.Name}, uniqueChildren(r.Children)
	switch {
	case parent.did.Type == command.TypeFile && IsArchiveName(r.Name):
		return a.attachToArchive(parent, name, children)
	case parent.did.Type == command.TypeFile:
		return command.Errorf(command.CodeUnsupportedOperation, "Data identifier '%s' is a file", name)
	case !parent.did.Open && !a.intoClosed:
		return command.Errorf(command.CodeUnsupportedOperation, "Data identifier '%s' is closed", name)
	}
	if !parent.did.Open {
		if err := account.Authorize(a.v, a.at.Issuer, account.ActionReopenDID, r.Scope, r.Name); err != nil {
			return err
		}
	}
	if parent.did.Type == command.TypeDataset {
		return a.attachToDataset(parent, name, children)
	}
	return a.attachToContainer(parent, name, children)
}

// uniqueChildren removes duplicate names from children. The last duplicate is kept, at the index of the first.
func uniqueChildren(children []*command.Child) []*command.Child {
	if areNamesAscending(children) {
		return children
	}
	once := make([]*command.Child, 0, len(children))
	places := make(map[did.FullName]int, len(children))
	for _, c := range children {
		name := did.FullName{Scope: c.GetFile().GetScope(), Name: c.GetFile().GetName()}
		if place, twice := places[name]; twice {
			once[place] = c
			continue
		}
		places[name] = len(once)
		once = append(once, c)
	}
	return once
}

// areNamesAscending reports whether the names of the children strictly ascend, so that none is named twice.
func areNamesAscending(children []*command.Child) bool {
	for i := 1; i < len(children); i++ {
		a, b := children[i-1].GetFile(), children[i].GetFile()
		if cmp.Or(cmp.Compare(a.GetScope(), b.GetScope()), cmp.Compare(a.GetName(), b.GetName())) >= 0 {
			return false
		}
	}
	return true
}

// attachToDataset attaches files to a dataset. It checks all files before it attaches any, so that the error for a
// missing file takes precedence over errors from attaching.
func (a *attacher) attachToDataset(parent *changedDID, name did.FullName, children []*command.Child) error {
	files := make([]*changedDID, len(children))
	for i, child := range children {
		file, err := a.requireDID(child.GetFile().GetScope(), child.GetFile().GetName())
		if err != nil {
			return err
		}
		if file.did.Type != command.TypeFile {
			return command.Errorf(command.CodeUnsupportedOperation, "Data identifier %s:%s of type DIDType.%s cannot be added to a dataset",
				child.File.Scope, child.File.Name, file.did.Type)
		}
		if err := a.checkLost(child, file.did); err != nil {
			return err
		}
		if err := checkAttachedFile(child, file.did); err != nil {
			return err
		}
		files[i] = file
	}
	for _, file := range files {
		if file.did.Bytes > did.MaxFileBytes-min(parent.did.Size, did.MaxFileBytes) {
			return command.Errorf(command.CodeInvalidValue, "Data identifier '%s' cannot hold more than %d bytes", name, uint64(did.MaxFileBytes))
		}
		if err := a.attachOnce(parent, file, command.CodeAlreadyAttached, name); err != nil {
			return err
		}
	}
	return nil
}

// checkLost refuses to attach a file that was declared lost, unless the same command registers a good copy of it.
func (a *attacher) checkLost(child *command.Child, d *did.DID) error {
	if !d.Lost {
		return nil
	}
	returns := slices.ContainsFunc(d.Replicas, func(r did.Replica) bool {
		return r.Revision == a.at.Revision && r.IsPresent() && r.Claimant == 0
	})
	if returns {
		if found, err := kv.Reached(a.v, kv.Level9); err != nil || found {
			return err
		}
	}
	return command.Errorf(command.CodeUnsupportedOperation, "File %s:%s is LOST and cannot be attached", child.File.Scope, child.File.Name)
}

// attachOnce attaches child to parent. If child is already attached, attachOnce does nothing if the command
// ignores duplicates, and otherwise returns a refusal. The parameter twice is that refusal's error code.
func (a *attacher) attachOnce(parent, child *changedDID, twice command.Code, name did.FullName) error {
	there, err := a.isAttached(parent, child.ref)
	switch {
	case err != nil:
		return err
	case !there && child.did.Withdrawn:
		// The file is withdrawn: its content is being replaced, and rules make no copies of it meanwhile. If it
		// were attached, the dataset would look complete although it lacks the file's data.
		return command.Errorf(command.CodeUnsupportedOperation, "File '%s' is withdrawn and cannot be attached", child.ref.Name)
	case !there:
		return a.attachChild(parent, child)
	case !a.ignoreDuplicate:
		return command.Errorf(twice, "Data identifier '%s' is attached to '%s' already", child.ref.Name, name)
	}
	return nil
}

func (a *attacher) attachToContainer(parent *changedDID, name did.FullName, children []*command.Child) error {
	var (
		collections = make([]*changedDID, len(children))
		above       map[kv.Ref]bool
	)
	for i, child := range children {
		scope, childName := child.GetFile().GetScope(), child.GetFile().GetName()
		if scope == name.Scope && childName == name.Name {
			return command.Errorf(command.CodeUnsupportedOperation, "Self-append is not valid!")
		}
		collection, err := a.requireDID(scope, childName)
		if err != nil {
			return err
		}
		t := collection.did.Type
		if t == command.TypeFile {
			return command.Errorf(command.CodeUnsupportedOperation, "Adding a file (%s:%s) to a container (%s) is forbidden", scope, childName, name)
		}
		if i > 0 && t != collections[0].did.Type {
			return command.Errorf(command.CodeUnsupportedOperation, "Mixed collection is not allowed: '%s:%s' is a DIDType.%s(expected type: DIDType.%s)",
				scope, childName, t, collections[0].did.Type)
		}
		if t == command.TypeContainer && above == nil && !a.work.Limited {
			if above, err = a.findAncestors(parent.ref); err != nil {
				return err
			}
		}
		if above[collection.ref] {
			return command.Errorf(command.CodeUnsupportedOperation, "Circular attachment detected. %s:%s is already a parent of %s", scope, childName, name)
		}
		collections[i] = collection
	}
	for _, collection := range collections {
		if err := a.attachOnce(parent, collection, command.CodeDuplicateContent, name); err != nil {
			return err
		}
	}
	return nil
}

// archiveName matches the file names of archives. Changing it would change the results of replicated AttachDIDs
// commands.
var archiveName = regexp.MustCompile(`(?i)\A.*\.(zip|zipx|tar.gz|tgz|tar.Z|tar.bz2|tbz2)(\.[0-9]+)*\z`)

// IsArchiveName reports whether a file with the name may contain other files.
func IsArchiveName(name string) bool { return archiveName.MatchString(name) }

// attachToArchive makes files constituents of an archive. Unknown files become DIDs without replicas.
func (a *attacher) attachToArchive(parent *changedDID, name did.FullName, children []*command.Child) error {
	for _, child := range children {
		f := child.GetFile()
		if f.GetScope() == name.Scope && f.GetName() == name.Name {
			return command.Errorf(command.CodeUnsupportedOperation, "Self-append is not valid!")
		}
		file, err := a.findDID(f.GetScope(), f.GetName())
		if err != nil {
			return err
		}
		if file == nil {
			if file, err = a.addConstituent(child); err != nil {
				return err
			}
		}
		if file.did.Type != command.TypeFile {
			return command.Errorf(command.CodeUnsupportedOperation, "Data identifier %s:%s of type DIDType.%s cannot be added to an archive",
				f.Scope, f.Name, file.did.Type)
		}
		if file.did.Archive {
			above, err := a.archivesAbove(parent.ref)
			if err != nil {
				return err
			}
			if above[file.ref] {
				return command.Errorf(command.CodeUnsupportedOperation, "Circular attachment detected. %s:%s holds %s", f.Scope, f.Name, name)
			}
		}
		if err := a.addToArchiveOnce(parent, file, name); err != nil {
			return err
		}
	}
	if len(children) == 0 {
		return nil
	}
	return a.markArchive(parent)
}

// addToArchiveOnce puts a file into an archive unless it is already there.
func (a *attacher) addToArchiveOnce(parent, file *changedDID, name did.FullName) error {
	e := edge{parent.ref, file.ref}
	there, err := a.inArchive(e)
	switch {
	case err != nil:
		return err
	case there && a.ignoreDuplicate:
		return nil
	case there:
		return command.Errorf(command.CodeAlreadyAttached, "Data identifier '%s' is in archive '%s' already", file.ref.Name, name)
	}
	a.addToArchive(e)
	if !file.did.Constituent {
		file.did.Constituent = true
		a.markChanged(file)
	}
	return nil
}

// addConstituent creates the DID of a file that exists only in an archive.
func (a *attacher) addConstituent(child *command.Child) (*changedDID, error) {
	f := child.File
	scope, err := a.requireScopeID(f.GetScope())
	if err != nil {
		return nil, err
	}
	if err := account.Authorize(a.v, a.at.Issuer, account.ActionAddDIDs, f.Scope); err != nil {
		return nil, err
	}
	if err := a.checkConstituent(f); err != nil {
		return nil, err
	}
	if !child.HasBytes || f.Bytes > did.MaxFileBytes {
		return nil, command.Errorf(command.CodeInvalidObject, "File %s:%s needs its size in bytes", f.Scope, f.Name)
	}
	hidden, err := a.loadDID(kv.Ref{Scope: scope, Name: f.Name})
	if err != nil {
		return nil, err
	}
	if hidden != nil {
		return nil, did.AlreadyExists(f.Scope, f.Name, hidden.did)
	}
	meta, err := did.ValidateMetadata(a.v, a.at, command.TypeFile, f.MetaRecord)
	if err != nil {
		return nil, err
	}
	file := a.addDID(kv.Ref{Scope: scope, Name: f.Name}, &did.DID{
		Type: command.TypeFile, Account: a.issuer, Bytes: f.Bytes, Adler32: f.Adler32, MD5: f.Md5, SHA256: f.Sha256,
	})
	file.meta.Lay(meta)
	return file, nil
}

// checkConstituent refuses an invalid name for a new file inside an archive. From feature level 8 on, the name must
// fit the naming schema of its scope. Below that level, the generic schema applies.
func (a *attacher) checkConstituent(f *command.NewFile) error {
	if !a.schema.Enforced() {
		return a.schema.CheckDID(command.TypeFile, f.Name)
	}
	schema, err := account.SchemaIn(a.v, a.schema, f.Scope)
	if err != nil {
		return err
	}
	return schema.CheckNewFile(f)
}

// markArchive marks a file as an archive, and its datasets as containing one.
func (a *attacher) markArchive(archive *changedDID) error {
	if archive.did.Archive {
		return nil
	}
	archive.did.Archive = true
	a.markChanged(archive)
	parents, err := a.parentsOf(archive)
	if err != nil {
		return err
	}
	for _, ref := range append(parents, a.newParents()[archive.ref]...) {
		parent, err := a.mustLoadDID(ref)
		if err != nil {
			return err
		}
		if !parent.did.Archive {
			parent.did.Archive = true
			a.markChanged(parent)
		}
	}
	return nil
}

// AttachDIDs executes command.AttachDIDs: it attaches DIDs to collections and puts files into archives, all or none.
func AttachDIDs(tx changes.Tx, at kv.Stamp, c *command.AttachDIDs) ([]byte, error) {
	for _, a := range c.Attachments {
		action := account.ActionAttach
		if c.Bulk {
			action = account.ActionAttachMany
		}
		if err := account.Authorize(tx, at.Issuer, action, a.Scope, a.Name); err != nil {
			return nil, err
		}
	}
	return attachDIDs(tx, at, c, effectAttach)
}

// Attach attaches DIDs to collections on behalf of another command, which creates those DIDs. Since feature level
// 10, the issuer must be allowed either to attach to each collection or to create DIDs in the collection's scope.
func Attach(tx changes.Tx, at kv.Stamp, c *command.AttachDIDs) error {
	_, err := attachDIDs(tx, at, c, 0)
	return err
}

func attachDIDs(tx changes.Tx, at kv.Stamp, c *command.AttachDIDs, named didEffect) ([]byte, error) {
	changes, err := newDIDChanges(tx, at)
	if err != nil {
		return nil, err
	}
	changes.work.Allow(len(c.Attachments))
	changes.creatorsAttach = named == 0
	plan := attacher{didChanges: changes, ignoreDuplicate: c.IgnoreDuplicate, named: named}
	if c.IntoClosed {
		if plan.intoClosed, err = kv.Reached(tx, kv.Level9); err != nil {
			return nil, err
		}
	}
	for _, a := range c.Attachments {
		if a.Rse == "" {
			continue
		}
		parent, err := changes.findDID(a.Scope, a.Name)
		if err != nil {
			return nil, err
		}
		if parent != nil && parent.did.Type == command.TypeDataset && (parent.did.Open || plan.intoClosed) {
			plan.queueReplicas(a.Rse, a.Children)
		}
	}
	if err := plan.planReplicas(); err != nil {
		return nil, err
	}
	for _, a := range c.Attachments {
		if err := plan.attachTo(a); err != nil {
			return nil, err
		}
	}
	return plan.finish(tx)
}
