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
	// anyRSEExpression is the RSE expression of the rule that each new dataset gets, as in Rucio.
	anyRSEExpression = "ANY=true"
	// datasetRuleActivity is the activity of the rule that each new dataset gets, as in Rucio.
	datasetRuleActivity = "default"
	pathRulePriority    = 3
	seedBytes           = 16
)

// AddFilesWithParents executes command.AddFilesWithParents: it atomically registers files whose names are paths. A
// file's directory is its dataset, and the directories above are containers. Missing collections are created. Each
// new file gets a rule for its RSE, and each new dataset a rule for ANY=true. Existing files are skipped, so a
// request can be repeated. It may refuse the command after it has written; the state machine then rolls the writes
// back.
func AddFilesWithParents(tx changes.Tx, at kv.Stamp, c *command.AddFilesWithParents) ([]byte, error) {
	if len(c.Seed) != seedBytes {
		return nil, command.Errorf(command.CodeInvalidValue, "files with parents need a seed of %d bytes", seedBytes)
	}
	p := newPathPlan(tx, c)
	for _, r := range c.Replicas {
		if err := p.planReplicas(at, r); err != nil {
			return nil, err
		}
	}
	report, err := catalogue.ReportSkipped(tx, at, c.Replicas)
	if err != nil {
		return nil, err
	}
	for _, r := range p.replicas {
		if _, err := catalogue.AddReplicas(tx, at, r); err != nil {
			return nil, err
		}
	}
	if _, err := catalogue.AddDIDs(tx, at, &command.AddDIDs{Dids: p.missing, Bulk: true}); err != nil {
		return nil, err
	}
	// Add the rules before the attachments, because Rucio also creates them while the datasets are empty.
	for _, r := range p.allRules() {
		if _, err := Add(tx, at, r); err != nil {
			return nil, err
		}
	}
	return report, catalogue.Attach(tx, at, &command.AttachDIDs{Attachments: p.attachments, IgnoreDuplicate: true})
}

// collectionName is a map key for a collection. It includes the type, because a command may use one name with two types.
type collectionName struct {
	name string
	kind command.DIDType
}

// pathPlan holds the replicas, parent collections, rules and attachments that an AddFilesWithParents command must
// create. That command registers files whose names are paths, and derives their parents from the directories.
type pathPlan struct {
	v    kv.View
	seed []byte
	// parents holds the parent datasets and containers for which the command gives properties. seen caches the DID
	// type of each collection that was looked up.
	parents map[collectionName]*command.NewCollection
	seen    map[string]command.DIDType

	replicas []*command.AddReplicas
	missing  []*command.NewCollection
	// datasetRules creates the rules of the new datasets. fileRules creates those of the new files, with one command per RSE.
	datasetRules *command.AddRules
	fileRules    []*command.AddRules
	attachments  []*command.Attachment
	// attachmentIndex maps a collection's name and its children's type to an index in attachments. One attachment
	// cannot mix datasets and containers.
	attachmentIndex map[collectionName]int
}

func newPathPlan(v kv.View, c *command.AddFilesWithParents) *pathPlan {
	p := &pathPlan{
		v: v, seed: c.Seed, parents: make(map[collectionName]*command.NewCollection, len(c.Parents)),
		seen: map[string]command.DIDType{}, attachmentIndex: map[collectionName]int{},
		datasetRules: &command.AddRules{Options: &command.RuleOptions{
			RseExpression: anyRSEExpression, Copies: 1, Grouping: uint32(command.GroupNone), Activity: datasetRuleActivity, Priority: pathRulePriority,
		}},
	}
	for _, parent := range c.Parents {
		p.parents[collectionName{parent.Name, command.DIDType(parent.Type)}] = parent
	}
	return p
}

// planReplicas plans the replicas, rules and parents of the files at one RSE. It skips files that exist.
func (p *pathPlan) planReplicas(at kv.Stamp, r *command.AddReplicas) error {
	element, err := rse.GetShared(p.v, r.Rse)
	if err != nil {
		return err
	}
	if _, err := catalogue.AuthorizeNewReplicas(p.v, at.Issuer, element, r.Files); err != nil {
		return err
	}
	fresh := &command.AddReplicas{Rse: r.Rse, IgnoreAvailability: r.IgnoreAvailability}
	rules := &command.AddRules{Options: &command.RuleOptions{
		RseExpression: element.Name, Copies: 1, Priority: pathRulePriority,
		// Allow the rule even at an RSE that is closed for writing. Registering the replicas (AddReplicas) checks
		// that the issuer may write there.
		IgnoreAvailability: !element.AvailableWrite,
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
		p.planRule(rules, f.Scope, f.Name)
		if err := p.planParents(f.Scope, f.Name); err != nil {
			return err
		}
	}
	if len(fresh.Files) > 0 {
		p.replicas = append(p.replicas, fresh)
		p.fileRules = append(p.fileRules, rules)
	}
	return nil
}

// planParents attaches a new file to the collections that its path names, and plans the missing collections.
func (p *pathPlan) planParents(scope, name string) error {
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
			p.planAttachment(parent, child, kind)
		}
		var err error
		if isNew, err = p.planCollection(parent, above); err != nil {
			return err
		}
		child, kind = &command.NewFile{Scope: parent.Scope, Name: parent.Name}, above
	}
}

// planCollection plans to create a collection unless it exists or is planned. isNew is true if this call planned it.
func (p *pathPlan) planCollection(c *command.NewCollection, kind command.DIDType) (isNew bool, err error) {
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
				p.planRule(p.datasetRules, c.Scope, c.Name)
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

func (p *pathPlan) planAttachment(parent *command.NewCollection, child *command.NewFile, kind command.DIDType) {
	key := collectionName{parent.Name, kind}
	place, found := p.attachmentIndex[key]
	if !found {
		place = len(p.attachments)
		p.attachmentIndex[key] = place
		p.attachments = append(p.attachments, &command.Attachment{Scope: parent.Scope, Name: parent.Name})
	}
	p.attachments[place].Children = append(p.attachments[place].Children, &command.Child{File: child})
}

// planRule adds a DID to an AddRules command. The rule's id is derived from the DID and the random seed in the
// command, so it is the same on every node.
func (p *pathPlan) planRule(rules *command.AddRules, scope, name string) {
	sum := sha256.Sum256([]byte(string(p.seed) + scope + ":" + name))
	rules.Dids = append(rules.Dids, &command.DIDName{Scope: scope, Name: name})
	rules.Ids = append(rules.Ids, sum[:16]...)
}

func (p *pathPlan) allRules() []*command.AddRules {
	if len(p.datasetRules.Dids) == 0 {
		return p.fileRules
	}
	return append([]*command.AddRules{p.datasetRules}, p.fileRules...)
}
