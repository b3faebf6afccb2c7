package world

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"reflect"
	"time"

	"github.com/dapple-catalogue/dapple/fsm"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/node/backup"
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

// restore restores one of the backups. The backup's feed must be the cluster's up to its index, and its catalogue must
// be what that feed gives. The restored folder must have the same catalogue, and an empty feed.
func (a *archivist) restore(feed []event) error {
	taken, dir := a.backups[a.rand.IntN(len(a.backups))], a.world.newDir()
	restored, err := node.Restorer{}.Restore(context.Background(), bytes.NewReader(taken.body), dir, "restored")
	if err != nil {
		return err
	}
	if restored.Index != taken.index() {
		return fmt.Errorf("it was sent with index %d, and has %d", taken.index(), restored.Index)
	}
	unpacked := fsm.Config{Dir: filepath.Join(a.world.newDir(), "state"), CacheBytes: 1 << 20}
	if err := unpack(taken.body, unpacked); err != nil {
		return err
	}
	want, own, err := a.world.inspect("the backup", unpacked)
	if err != nil {
		return err
	}
	if last := own[max(0, len(own)-1):]; len(last) > 0 && last[0].index > restored.Index {
		return fmt.Errorf("it has %+v beyond its index %d", last[0], restored.Index)
	}
	got, kept, err := a.world.inspect("the restored backup", fsm.Config{Dir: filepath.Join(dir, "state")})
	if err != nil {
		return err
	}
	if len(kept) > 0 || !reflect.DeepEqual(want, got) {
		return fmt.Errorf("the restored folder has %d events, or another catalogue than the backup", len(kept))
	}
	return compareFeed(feed, own, restored.Index)
}

// unpack stores the state of a backup unchanged.
func unpack(file []byte, cfg fsm.Config) error {
	stream, err := backup.NewReader(context.Background(), bytes.NewReader(file))
	if err != nil {
		return err
	}
	defer stream.Close()
	machine, err := fsm.Open(cfg)
	if err != nil {
		return err
	}
	return errors.Join(machine.Install(stream), machine.Close())
}
