package names

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// SettingSchema is the name of the cluster setting that selects the schema of names.
const SettingSchema = "name-schema"

// Schema is the syntax of new names in a cluster, as SettingSchema selects it. Existing names stay valid
// when the schema changes. It is safe for concurrent use.
type Schema struct {
	name                string
	scope, account, rse Syntax
	// did is the syntax of DID names by type. Index 0 is for DIDs of unknown type.
	did [4]Syntax
	// enforced is set if every node checks names when it applies a command. It is false below feature level 8,
	// where only the node that proposes the command checks them.
	enforced bool
	// strictPaths is set if names and paths must not lead out of their directories at the storage.
	strictPaths bool
	// plainPaths is set if paths are normalized (PlainPath) before they are compared, as they are since feature level 9.
	plainPaths bool
	// foldsHosts is set if the letter case of a host does not matter, as since feature level 20.
	foldsHosts bool
	// pathScopes is set if the cluster may have scopes whose DID names are file paths, as it may since feature level 10.
	pathScopes bool
	// pathNames is set in the schema for scopes whose DID names are file paths. In other schemas, ofPathScope points to
	// that schema.
	pathNames   bool
	ofPathScope *Schema
}

// Maximum lengths of names in bytes. Some name schemas allow longer DID names; the other limits hold in all
// schemas.
const (
	MaxScopeName   = 25
	maxAccountName = 25
	maxRSEName     = 255
	maxDIDName     = 250
	maxLongDIDName = 500
)

// Syntaxes of names that several naming schemas share.
var (
	genericScope   = regexpSyntax(`\A[a-zA-Z_\-.0-9]+\z`, MaxScopeName)
	genericAccount = regexpSyntax(`\A[a-z0-9\-_]+\z`, maxAccountName)
	genericRSE     = regexpSyntax(`\A[A-Z0-9]+([_-][A-Z0-9]+)*\z`, maxRSEName)
	genericDID     = Syntax{
		`\A[/A-Za-z0-9][/A-Za-z0-9.\-_]*\z`, maxDIDName, startingWith(letters+digits+"/", letters+digits+"/.-_"),
	}
	// flatDID is the syntax of DID names without slashes.
	flatDID = Syntax{`\A[A-Za-z0-9][A-Za-z0-9.\-_]*\z`, maxDIDName, startingWith(letters+digits, letters+digits+".-_")}
)

// nameSchemas are the values of SettingSchema, in ascending order of name. A schema must never change, because
// every node must accept the same names when it applies the Raft log: a changed syntax is a new schema and needs a
// new feature level.
var nameSchemas = [...]*Schema{
	schemaOf("atlas", flatDID),
	belleIISchema(),
	cmsSchema(),
	schemaOf("ctao", Syntax{`\A/[A-Za-z0-9][/A-Za-z0-9.\-_]*\z`, maxDIDName, startingWithSlash(letters+digits, letters+digits+"/.-_")}),
	schemaOf("domatpc", flatDID),
	schemaOf("dune", flatDID),
	escapeSchema(),
	schemaOf(defaultNameSchema, genericDID),
	schemaOf("icecube", Syntax{
		`\A/[A-Za-z0-9][A-Za-z0-9.\-_/#]*\z`, maxLongDIDName, startingWithSlash(letters+digits, letters+digits+".-_/#"),
	}),
	schemaOf("lsst", Syntax{`\A[A-Za-z0-9_.\-+~/]+\z`, maxLongDIDName, consistingOf(letters + digits + "_.-+~/")}),
}

// defaultNameSchema is the schema of clusters that have not selected one.
const defaultNameSchema = "generic"

// uncheckedSchema is the naming schema below feature level 8, where the state machine does not validate names when
// it applies a command.
var uncheckedSchema = func() *Schema {
	s := *schemaOf(defaultNameSchema, genericDID)
	s.enforced = false
	return &s
}()

// schemaOf returns a naming schema with the given syntax for DID names, and the default ("generic") syntax for the
// names of scopes, accounts and RSEs.
func schemaOf(name string, did Syntax) *Schema {
	return &Schema{
		name: name, scope: genericScope, account: genericAccount, rse: genericRSE, did: [4]Syntax{did, did, did, did}, enforced: true,
	}
}

// startingWithSlash returns a function that accepts a name which consists of a slash, one of the characters in
// first, and then only characters in rest.
func startingWithSlash(first, rest string) func(name string) bool {
	relative := startingWith(first, rest)
	return func(name string) bool { return name != "" && name[0] == '/' && relative(name[1:]) }
}

func belleIISchema() *Schema {
	set := letters + digits + ".-_+/"
	s := schemaOf("belleii", Syntax{`\A/[A-Za-z0-9.\-_+/]+\z`, maxDIDName, startingWithSlash(set, set)})
	s.rse = regexpSyntax(`\A[A-Z][A-Za-z0-9\-]*\z`, maxRSEName)
	return s
}

func escapeSchema() *Schema {
	s := schemaOf("escape", flatDID)
	s.account = regexpSyntax(`\A[a-zA-Z0-9\-_]+\z`, maxAccountName)
	return s
}

// cmsSchema returns the naming rules of the CMS experiment. It is the only schema in which the syntax of a DID name
// depends on the DID's type:
//   - A file is /store/path.
//   - A container is /a/b/TIER. CMS calls this a "dataset".
//   - A dataset is /a/b/TIER#id. CMS calls this a "block".
func cmsSchema() *Schema {
	const (
		core  = `/[a-zA-Z0-9\-_]{1,99}/[a-zA-Z0-9.\-_]{1,199}/[A-Z0-9\-]{1,99}`
		block = core + `#[a-zA-Z0-9.\-_]{1,100}`
		file  = `/store/[A-Za-z0-9][A-Za-z0-9.\-_/]+`
	)
	inStore := startingWith(letters+digits, letters+digits+".-_/")
	s := schemaOf("cms", regexpSyntax(`\A(`+file+`|`+core+`|`+block+`)\z`, maxLongDIDName))
	s.did[command.TypeFile] = Syntax{`\A` + file + `\z`, maxLongDIDName, func(name string) bool {
		rest, ok := strings.CutPrefix(name, "/store/")
		return ok && len(rest) > 1 && inStore(rest)
	}}
	s.did[command.TypeDataset] = regexpSyntax(`\A`+block+`\z`, maxLongDIDName)
	s.did[command.TypeContainer] = regexpSyntax(`\A`+core+`\z`, maxLongDIDName)
	s.scope = regexpSyntax(`\A(cms|logs|(user|group)\.[a-z0-9\-_]+)\z`, MaxScopeName)
	s.rse = regexpSyntax(`\AT[0-3]_[A-Z]{2}(_[A-Za-z0-9]+)+\z`, maxRSEName)
	return s
}

// SchemaNames returns the names of all schemas in ascending order.
func SchemaNames() []string {
	names := make([]string, 0, len(nameSchemas))
	for _, s := range nameSchemas {
		names = append(names, s.name)
	}
	return slices.Clip(names)
}

func findNameSchema(name string) *Schema {
	for _, s := range nameSchemas {
		if s.name == name {
			return s
		}
	}
	return nil
}

// CheckSchema returns CodeInvalidValue unless value is a valid value of SettingSchema.
func CheckSchema(_, value string) error {
	if findNameSchema(value) == nil {
		return command.Errorf(command.CodeInvalidValue, "unknown name schema '%.64s': the schemas are %s", value, strings.Join(SchemaNames(), ", "))
	}
	return nil
}

// SchemaOf returns the syntax of new names in the cluster.
func SchemaOf(v kv.View) (*Schema, error) {
	return kv.Cached(kv.CacheOf(v), kv.CacheNameSchema, struct{}{}, func() (*Schema, error) { return readNameSchema(v) })
}

func readNameSchema(v kv.View) (*Schema, error) {
	enforced, err := kv.Reached(v, kv.Level8)
	if err != nil {
		return nil, err
	}
	if !enforced {
		return uncheckedSchema, nil
	}
	name, err := kv.GetSetting(v, SettingSchema)
	if err != nil {
		return nil, err
	}
	if name == "" {
		name = defaultNameSchema
	}
	s := findNameSchema(name)
	if s == nil {
		return nil, fmt.Errorf("%w: this program does not know the name schema %q", kv.ErrRecord, name)
	}
	allowed, err := kv.GetSetting(v, SettingPathTraversal)
	if err != nil {
		return nil, err
	}
	own := *s
	own.strictPaths = allowed != "true"
	level, err := kv.FeatureLevel(v)
	own.plainPaths, own.pathScopes = level >= kv.Level9, level >= kv.Level10
	own.foldsHosts = level >= kv.Level20
	paths := own
	paths.pathNames, own.ofPathScope = true, &paths
	return &own, err
}

// KnowsPathScopes reports whether the cluster may have scopes whose DID names are file paths. It may from feature
// level 10 on.
func (s *Schema) KnowsPathScopes() bool { return s.pathScopes }

// ForPathScope returns the variant of this naming schema for scopes whose DID names are relative file paths. The
// function CheckPathName validates such names.
func (s *Schema) ForPathScope() *Schema { return cmp.Or(s.ofPathScope, s) }

// PathNames reports whether this is the schema for scopes whose DID names are file paths.
func (s *Schema) PathNames() bool { return s.pathNames }

// Name returns the name of the schema.
func (s *Schema) Name() string { return s.name }

// Enforced reports whether the state machine refuses commands with invalid names, as it does since feature level 8.
func (s *Schema) Enforced() bool { return s.enforced }

// HashInPath reports whether the character # in a PFN counts as part of its path. Below feature level 8 it starts
// the URL's fragment, and so ends the path.
func (s *Schema) HashInPath() bool { return s.enforced }

// ComparesPlainPaths reports whether two paths count as the same file if they are equal after normalization
// (PlainPath). Below feature level 9, only identical paths do.
func (s *Schema) ComparesPlainPaths() bool { return s.plainPaths }

// FoldsHosts reports whether apply ignores the letter case of the host in a PFN, as it does from feature level 20 on.
func (s *Schema) FoldsHosts() bool { return s.foldsHosts }

// CheckScope returns CodeInvalidObject if no new scope may have the name.
func (s *Schema) CheckScope(name string) error { return s.scope.Check("scope", name) }

// CheckAccount returns CodeInvalidObject if no new account may have the name.
func (s *Schema) CheckAccount(name string) error { return s.account.Check("account", name) }

// CheckRSE returns CodeInvalidObject if no new RSE may have the name.
func (s *Schema) CheckRSE(name string) error { return s.rse.Check("rse", name) }

// CheckDID returns CodeInvalidObject if no new DID of a type may have the name. Type 0 is an unknown type.
func (s *Schema) CheckDID(t command.DIDType, name string) error {
	if s.pathNames {
		return CheckPathName(name)
	}
	if int(t) >= len(s.did) {
		t = 0
	}
	syntax := &s.did[t]
	err := syntax.Check("name", name)
	if err == nil || !s.pathScopes || len(name) > syntax.longest {
		return err
	}
	if cause := syntax.explainMismatch(name); cause != "" {
		return command.Errorf(command.CodeInvalidObject, mismatchFormat+": %s", "name", name, syntax.pattern, cause)
	}
	return err
}
