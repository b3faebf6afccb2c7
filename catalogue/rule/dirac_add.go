package rule

import (
	"crypto/sha256"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// anywhere selects the RSEs that may hold the datasets of paths. They have the attribute ANY, as
	// in Rucio.
	anywhere = "ANY=true"
	// activityOfNew is that of rules that come with a new collection, as in Rucio.
	activityOfNew   = "default"
	priorityOfPaths = 3
	seedBytes       = 16
)

// AddFilesWithParents executes command.AddFilesWithParents: it registers files whose names are paths,
// all or none. The directory of a file is its dataset, and the directories above are containers. Those
// that are missing are made. Each new file gets a rule at its RSE, each new dataset one for anywhere.
// Files that exist are left out, so a request can be repeated. Like Add, it may refuse after it has
// written.
func AddFilesWithParents(tx changes.Tx, at kv.Stamp, c *command.AddFilesWithParents) ([]byte, error) {
	if len(c.Seed) != seedBytes {
		return nil, command.Errorf(command.CodeInvalidValue, "files with parents need a seed of %d bytes", seedBytes)
	}
	p := newPathPlan(tx, c)
	for _, r := range c.Replicas {
		if err := p.replicasAt(at, r); err != nil {
			return nil, err
		}
	}
	for _, r := range p.replicas {
		if _, err := catalogue.AddReplicas(tx, at, r); err != nil {
			return nil, err
		}
	}
	if _, err := catalogue.AddDIDs(tx, at, &command.AddDIDs{Dids: p.missing, Bulk: true}); err != nil {
		return nil, err
	}
	// The datasets are still empty, as they are in Rucio when it makes their rules.
	for _, r := range p.allRules() {
		if _, err := Add(tx, at, r); err != nil {
			return nil, err
		}
	}
	return nil, catalogue.Attach(tx, at, &command.AttachDIDs{Attachments: p.attachments, IgnoreDuplicate: true})
}

// collectionName names a collection of a command. Two requests for one name can differ in the type.
type collectionName struct {
	name string
	kind command.DIDType
}

// pathPlan holds the writes needed for the files of a command.
type pathPlan struct {
	v    kv.View
	seed []byte
	// parents are the collections that the command describes, and seen the types of those that were
	// looked up.
	parents map[collectionName]*command.NewCollection
	seen    map[string]command.DIDType

	replicas []*command.AddReplicas
	missing  []*command.NewCollection
	// ofDatasets are the rules of new datasets, ofFiles those of new files at one RSE each.
	ofDatasets  *command.AddRules
	ofFiles     []*command.AddRules
	attachments []*command.Attachment
	// places are the indexes of attachments by the name of the collection and the type of what is
	// attached, because one attachment cannot mix datasets and containers.
	places map[collectionName]int
}

func newPathPlan(v kv.View, c *command.AddFilesWithParents) *pathPlan {
	p := &pathPlan{
		v: v, seed: c.Seed, parents: make(map[collectionName]*command.NewCollection, len(c.Parents)),
		seen: map[string]command.DIDType{}, places: map[collectionName]int{},
		ofDatasets: &command.AddRules{Options: &command.RuleOptions{
			RseExpression: anywhere, Copies: 1, Grouping: uint32(command.GroupNone), Activity: activityOfNew, Priority: priorityOfPaths,
		}},
	}
	for _, parent := range c.Parents {
		p.parents[collectionName{parent.Name, command.DIDType(parent.Type)}] = parent
	}
	return p
}

// replicasAt plans the new ones of the files at one RSE.
func (p *pathPlan) replicasAt(at kv.Stamp, r *command.AddReplicas) error {
	element, err := rse.GetShared(p.v, r.Rse)
	if err != nil {
		return err
	}
	if _, err := catalogue.AuthorizeNewReplicas(p.v, at.Issuer, element, r.Files); err != nil {
		return err
	}
	fresh := &command.AddReplicas{Rse: r.Rse, IgnoreAvailability: r.IgnoreAvailability}
	rules := &command.AddRules{Options: &command.RuleOptions{
		RseExpression: element.Name, Copies: 1, Priority: priorityOfPaths,
		IgnoreAvailability: !element.AvailableWrite, // AddReplicas has refused it to those who may not
	}}
	scope := ""
	for _, f := range r.Files {
		if f.Scope != scope {
			if err := account.Authorize(p.v, at.Issuer, account.ActionAddDIDs, f.Scope); err != nil {
				return err
			}
			scope = f.Scope
		}
		if _, _, err := did.Find(p.v, f.Scope, f.Name); command.CodeOf(err) != command.CodeDIDNotFound {
			if err != nil {
				return err
			}
			continue
		}
		fresh.Files = append(fresh.Files, f)
		p.rule(rules, f.Scope, f.Name)
		if err := p.place(f.Scope, f.Name); err != nil {
			return err
		}
	}
	if len(fresh.Files) > 0 {
		p.replicas = append(p.replicas, fresh)
		p.ofFiles = append(p.ofFiles, rules)
	}
	return nil
}

// place attaches a new file to the collections that its path names, and plans those that are missing.
func (p *pathPlan) place(scope, name string) error {
	child, isNew := &command.NewFile{Scope: scope, Name: name}, true
	kind := command.TypeFile
	for {
		directory := child.Name[:max(0, strings.LastIndexByte(child.Name, '/'))]
		if directory == "" && kind != command.TypeFile {
			return nil
		}
		above := command.TypeContainer
		if kind == command.TypeFile {
			above = command.TypeDataset
		}
		parent := p.parents[collectionName{directory, above}]
		if parent == nil {
			return command.Errorf(command.CodeInvalidPath, "'%.256s' is no path below a dataset", name)
		}
		if isNew {
			p.attach(parent, child, kind)
		}
		var err error
		if isNew, err = p.need(parent, above); err != nil {
			return err
		}
		child, kind = &command.NewFile{Scope: parent.Scope, Name: parent.Name}, above
	}
}

// need plans a collection unless it exists, and reports whether it did so just now.
func (p *pathPlan) need(c *command.NewCollection, kind command.DIDType) (isNew bool, err error) {
	found, known := p.seen[c.Name]
	if !known {
		_, d, err := did.Find(p.v, c.Scope, c.Name)
		switch command.CodeOf(err) {
		case command.CodeOK:
			found = d.Type
		case command.CodeDIDNotFound:
			found, isNew = kind, true
			p.missing = append(p.missing, c)
			if kind == command.TypeDataset {
				p.rule(p.ofDatasets, c.Scope, c.Name)
			}
		default:
			return false, err
		}
		p.seen[c.Name] = found
	}
	if found != kind {
		return false, command.Errorf(command.CodeUnsupportedOperation, "Cannot create %s as %s", c.Name, strings.ToLower(kind.String()))
	}
	return isNew, nil
}

func (p *pathPlan) attach(parent *command.NewCollection, child *command.NewFile, kind command.DIDType) {
	key := collectionName{parent.Name, kind}
	place, found := p.places[key]
	if !found {
		place = len(p.attachments)
		p.places[key] = place
		p.attachments = append(p.attachments, &command.Attachment{Scope: parent.Scope, Name: parent.Name})
	}
	p.attachments[place].Children = append(p.attachments[place].Children, &command.Child{File: child})
}

// rule adds a DID to a command for rules, with an id that is the same on every node.
func (p *pathPlan) rule(rules *command.AddRules, scope, name string) {
	sum := sha256.Sum256([]byte(string(p.seed) + scope + ":" + name))
	rules.Dids = append(rules.Dids, &command.DIDName{Scope: scope, Name: name})
	rules.Ids = append(rules.Ids, sum[:16]...)
}

func (p *pathPlan) allRules() []*command.AddRules {
	if len(p.ofDatasets.Dids) == 0 {
		return p.ofFiles
	}
	return append([]*command.AddRules{p.ofDatasets}, p.ofFiles...)
}
