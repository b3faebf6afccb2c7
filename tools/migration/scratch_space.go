package migration

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/client"
)

// hintAtScratchSpace adds a hint for each copied RSE that keeps last copies by default, and probably should not. It uses
// the settings that the comparison has read.
func (r *run) hintAtScratchSpace() {
	if r.system.rucio {
		return
	}

	for _, name := range r.owners.rses {
		copied := r.owners.storages[name]
		storage := rseattr.Storage{Name: name, Tape: copied.Type == "TAPE", Volatile: copied.Volatile, Attributes: map[string]string{}}
		storage.MinFreeSpace, _ = r.minFreeSpace.get(name)

		// The target has Dapple's own attributes, which the source lacks.
		for _, side := range [...]rseAt{{r.target, name}, {r.source, name}} {
			attributes, _ := r.rseAttributes.get(side)
			for key, value := range attributes {
				storage.Attributes[key] = fmt.Sprint(value)
			}
		}

		if signs := storage.ScratchSigns(); len(signs) > 0 {
			r.report.Hints = append(r.report.Hints, rseattr.OptOutAdvice(name, signs))
		}
	}
}

// rseAt is an RSE at the source or at the target.
type rseAt struct {
	server *client.Client
	name   string
}
