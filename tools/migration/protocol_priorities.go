package migration

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

// zeroPriority is the meaning that a server gives to protocol priority 0.
type zeroPriority int

const (
	// zeroAsInDapple means that priority 0 disables an operation if the same protocol has any priority above 0, and
	// is the first choice otherwise.
	zeroAsInDapple zeroPriority = iota
	zeroFirst                   // 0 is the first choice, and null disables an operation: Rucio since 39.0.0
	zeroOff                     // 0 disables an operation: Rucio before 39.0.0
)

// firstWithZero is the first major version of Rucio in which protocol priority 0 means first choice, not disabled.
const firstWithZero = 39

// readZeroPriority finds out from a server's kind and version what priority 0 means to it.
func readZeroPriority(ctx context.Context, source *client.Client) (zeroPriority, error) {
	err := source.Call(ctx, http.MethodGet, []string{"cluster", "settings"}, nil, nil)
	if errors.Is(err, client.ErrDenied) {
		return zeroAsInDapple, nil // the route exists, so the server is Dapple: Rucio responds with 404
	}
	if !errors.Is(err, client.ErrNotFound) {
		return zeroAsInDapple, err
	}
	version, err := source.Ping(ctx)
	if err != nil {
		return 0, err
	}
	major, _, _ := strings.Cut(version, ".")
	number, err := strconv.Atoi(major)
	if err != nil {
		return 0, fmt.Errorf("what priority 0 of a protocol means depends on Rucio's version, which is %q", version)
	}
	switch {
	case number == 0: // version 0.x is Dapple, not Rucio, so the check of its feature level must follow
		return zeroAsInDapple, nil
	case number >= firstWithZero:
		return zeroFirst, nil
	default:
		return zeroOff, nil
	}
}

// translateToDapple changes the priorities of an RSE's protocols so that they mean the same in Dapple. In
// Dapple, 0 means disabled in a protocol that has any priority above 0, and the first choice in other
// protocols.
func (z zeroPriority) translateToDapple(protocols []protocol) {
	switch z {
	case zeroFirst:
		if !hasZero(protocols) {
			return
		}
		for _, p := range protocols { // add 1 to every priority, so that 0 becomes 1 and the order stays the same
			p.eachPriority(func(_ map[string]*int, _ string, priority *int) { *priority++ })
		}
	case zeroOff:
		for _, p := range protocols {
			if !p.isRanked() {
				p.eachPriority(func(priorities map[string]*int, operation string, _ *int) { delete(priorities, operation) })
			}
		}
	}
}

// dropZeros removes the priorities of 0 from a protocol that also has one above 0. In Dapple such a 0 disables the
// operation, but Rucio may treat it as the first choice.
func (p protocol) dropZeros() {
	if p.isRanked() {
		p.eachPriority(func(priorities map[string]*int, operation string, priority *int) {
			if *priority == 0 {
				delete(priorities, operation)
			}
		})
	}
}

func hasZero(protocols []protocol) (found bool) {
	for _, p := range protocols {
		p.eachPriority(func(_ map[string]*int, _ string, priority *int) { found = found || *priority == 0 })
	}
	return found
}

// isRanked reports whether any priority is above 0.
func (p protocol) isRanked() (ranked bool) {
	p.eachPriority(func(_ map[string]*int, _ string, priority *int) { ranked = ranked || *priority > 0 })
	return ranked
}

func (p protocol) eachPriority(visit func(priorities map[string]*int, operation string, priority *int)) {
	for _, priorities := range p.Domains {
		for operation, priority := range priorities {
			if priority != nil {
				visit(priorities, operation, priority)
			}
		}
	}
}
