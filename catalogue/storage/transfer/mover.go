package transfer

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/unicode15"
	"github.com/dapple-catalogue/dapple/command"
)

// Mover describes the abilities of a program that makes copies. The zero value can reach all storage: older
// movers do not say what they can do. A Mover is not safe for concurrent use.
type Mover struct {
	// Says is set if the mover has declared the URL schemes, hosts and folders that it can use.
	Says bool
	// Schemes are the URL schemes that the mover supports, besides file.
	Schemes []string
	// Hosts are the servers that the mover may use, or domains such as .example.org. An empty list allows all.
	Hosts []string
	// Folders are the local folders that the mover may use through file://, for the RSEs of FolderExpression.
	Folders          []string
	FolderExpression string
	// SHA256 is set if the mover compares SHA-256 checksums.
	SHA256 bool
	// Expression selects the RSEs to which the mover copies.
	Expression string

	// Asked is the log time at which a mover with these abilities last asked for copy jobs. It is updated at most
	// once per minute (askedStep), so it may lag by that much.
	Asked int64

	remembered  bool
	expressions map[string]rse.Expression
	reaches     map[reachKey]coverage
}

const (
	// MaxAbilities is the maximum number of schemes, hosts and folders that a mover may name in total.
	MaxAbilities = 100
	// maxAbilitySize is the maximum total size, in bytes, of the schemes, hosts and folders that a mover names.
	// It bounds the cost of a lease command, which may read the records of all movers.
	maxAbilitySize = 32 << 10
	// maxExpression is the maximum length of a mover's RSE expression that is stored. A mover with a longer
	// expression is recorded as copying to all RSEs.
	maxExpression = 250
)

// NewMover returns a mover with the abilities that it has declared, for the RSEs of an expression.
func NewMover(says *command.Mover, expression string) (*Mover, error) {
	m := &Mover{Expression: expression}
	if len(expression) > maxExpression {
		m.Expression = ""
	}
	if says == nil {
		return m, nil
	}
	if n := len(says.Schemes) + len(says.Hosts) + len(says.Folders); n > MaxAbilities {
		return nil, command.Errorf(command.CodeTooManyItems, "the mover names %d schemes, hosts and folders, and %d are allowed", n, MaxAbilities)
	}
	size := 0
	for _, all := range [...][]string{says.Schemes, says.Hosts, says.Folders} {
		for _, one := range all {
			if size += len(one); size > maxAbilitySize {
				return nil, command.Errorf(command.CodeTooManyItems, "the schemes, hosts and folders of the mover have more than %d bytes", maxAbilitySize)
			}
			if err := names.Validate("mover", one); err != nil {
				return nil, err
			}
		}
	}
	if len(says.FolderExpression) > maxExpression {
		return nil, command.Errorf(command.CodeInvalidRSEExpression, "the expression of the mover's folders has more than %d characters", maxExpression)
	}
	if _, err := rse.ParseExpression(cmp.Or(says.FolderExpression, "*")); err != nil {
		return nil, err
	}
	m.Says, m.Schemes, m.Hosts, m.Folders, m.FolderExpression = true, says.Schemes, says.Hosts, says.Folders, says.FolderExpression
	m.SHA256 = says.Sha256
	return m, nil
}

// selects reports whether one of the mover's expressions selects an RSE. An empty expression selects all.
func (m *Mover) selects(expression string, element *rse.RSE) bool {
	if expression == "" {
		return true
	}
	parsed, known := m.expressions[expression]
	if !known {
		parsed, _ = rse.ParseExpression(expression) // an expression that has become invalid selects nothing
		if m.expressions == nil {
			m.expressions = map[string]rse.Expression{}
		}
		m.expressions[expression] = parsed
	}
	return parsed.In(element)
}

// Reaches reports whether the mover can use a PFN at an RSE.
func (m *Mover) Reaches(element *rse.RSE, pfn string) bool {
	if !m.Says {
		return true
	}
	scheme, rest, _ := strings.Cut(pfn, "://")
	address, name, _ := strings.Cut(rest, "/")
	if scheme == "file" {
		name = path.Clean("/" + name)
		return m.selects(m.FolderExpression, element) && slices.ContainsFunc(m.Folders, func(folder string) bool { return isBelow(name, folder) })
	}
	return slices.Contains(m.Schemes, scheme) && m.mayUse(address)
}

// isBelow reports whether a path is that of a folder or below it.
func isBelow(name, folder string) bool {
	below, found := strings.CutPrefix(name, strings.TrimSuffix(folder, "/"))
	return found && (below == "" || below[0] == '/')
}

// mayUse reports whether the mover may use the server at an address, which may have a port.
func (m *Mover) mayUse(address string) bool {
	host := unicode15.ToLower(address)
	if i := strings.LastIndexByte(host, ':'); i > strings.LastIndexByte(host, ']') {
		host = host[:i]
	}
	return len(m.Hosts) == 0 || slices.ContainsFunc(m.Hosts, func(one string) bool {
		one = strings.TrimPrefix(unicode15.ToLower(one), ".")
		return host == one || strings.HasSuffix(host, "."+one)
	})
}

// coverage says whether a mover can use none, some or all of an RSE's files.
type coverage byte

const (
	reachNone coverage = iota
	// reachPart means that the mover can access only some of an RSE's files, because the local folders that it may
	// use are subfolders of the RSE's root (a protocol's path prefix).
	reachPart
	reachAll
)

type reachKey struct {
	rse       uint32
	operation string
}

// reachOf returns whether the mover can use none, some or all of an RSE's files through the protocols that offer an operation.
func (m *Mover) reachOf(element *rse.RSE, operation string) coverage {
	if !m.Says {
		return reachAll
	}
	key := reachKey{element.ID, operation}
	best, known := m.reaches[key]
	if known {
		return best
	}
	for _, p := range protocolsFor(element, operation) {
		best = max(best, m.reachBy(element, p))
	}
	if m.reaches == nil {
		m.reaches = map[reachKey]coverage{}
	}
	m.reaches[key] = best
	return best
}

func (m *Mover) reachBy(element *rse.RSE, p *rse.Protocol) coverage {
	if m.Reaches(element, p.PFN("")) {
		return reachAll
	}
	prefix := path.Clean("/" + p.Prefix)
	if p.Scheme == "file" && m.selects(m.FolderExpression, element) && slices.ContainsFunc(m.Folders, func(f string) bool { return isBelow(f, prefix) }) {
		return reachPart
	}
	return reachNone
}

// Uses reports whether the mover can perform an operation on at least some files at an RSE.
func (m *Mover) Uses(element *rse.RSE, operation string) bool {
	return m.reachOf(element, operation) != reachNone
}

// CanUse reports whether the mover can perform an operation, such as read or write, on a replica at an RSE. job
// supplies the file's scope and name.
func (m *Mover) CanUse(element *rse.RSE, operation string, job *command.Job, replica *did.Replica) bool {
	reached := m.reachOf(element, operation)
	if reached != reachPart {
		return reached == reachAll
	}
	return len(m.PFNs(element, operation, job, replica)) > 0
}

// PFNs returns the PFNs of a replica by which the mover can do an operation, the preferred one first.
func (m *Mover) PFNs(element *rse.RSE, operation string, job *command.Job, replica *did.Replica) []string {
	return slices.DeleteFunc(PFNs(element, job, replica, operation), func(pfn string) bool { return !m.Reaches(element, pfn) })
}

// hasFolderOf reports whether all files of an RSE are in the local folders that the mover may access through
// file://.
func (m *Mover) hasFolderOf(element *rse.RSE) bool {
	return len(m.Folders) > 0 && slices.ContainsFunc(element.Protocols, func(p rse.Protocol) bool {
		return p.Scheme == "file" && m.reachBy(element, &p) == reachAll
	})
}
