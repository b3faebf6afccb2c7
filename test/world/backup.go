package world

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"time"

	"github.com/dapple-catalogue/dapple/fsm"
	"github.com/dapple-catalogue/dapple/node"
)

// archivist takes backups from any node while the faults go on.
type archivist struct {
	*session
	rand    *rand.Rand
	backups []*answer
}

// run takes backups until stop is closed.
func (a *archivist) run(stop <-chan struct{}) {
	for pass(stop, upTo(a.rand, 12*time.Second)) {
		a.take(a.world.anyMachine(a.rand))
	}
}

func (a *archivist) take(m *member) {
	if got, err := a.send(m, request{method: http.MethodGet, path: "/cluster/backup"}); outcomeOf(got, err) == done {
		a.backups = append(a.backups, got)
	}
}

// catchUp takes a backup if the faults have let none through.
func (a *archivist) catchUp() {
	if !a.world.supervise(time.Minute, func() bool {
		if len(a.backups) == 0 {
			a.take(a.world.anyMember())
		}
		return len(a.backups) > 0
	}) {
		a.world.abort("backup", "no node sends a backup")
	}
}

// restore restores one of the backups. Its feed must be the cluster's up to the backup's index, and
// its catalogue must be what that feed gives.
func (a *archivist) restore(feed []event) error {
	backup, dir := a.backups[a.rand.IntN(len(a.backups))], a.world.newDir()
	restored, err := node.Restore(context.Background(), bytes.NewReader(backup.body), dir, "restored")
	if err != nil {
		return err
	}
	if restored.Index != backup.index() {
		return fmt.Errorf("it was sent with index %d, and has %d", backup.index(), restored.Index)
	}
	_, own, err := a.world.inspect("the restored backup", fsm.Config{Dir: filepath.Join(dir, "state")})
	if err != nil {
		return err
	}
	if last := own[max(0, len(own)-1):]; len(last) > 0 && last[0].index > restored.Index {
		return fmt.Errorf("it has %+v beyond its index %d", last[0], restored.Index)
	}
	return compareFeed(feed, own, restored.Index)
}
