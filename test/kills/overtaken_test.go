//go:build !windows

package kills

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// levelWithRace is the last feature level at which a rule's copy does not wait for a restore. At later levels, the same
// race needs a restore that no mover takes for an hour.
const levelWithRace = 18

// hideOldLevel is a transport with which commands and movers work at levelWithRace.
type hideOldLevel struct{ next http.RoundTripper }

func (h hideOldLevel) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Path != "/cluster/feature-level" {
		return h.next.RoundTrip(r)
	}

	response := httptest.NewRecorder()
	_, err := fmt.Fprintf(response, `{"feature_level": %d}`, apicheck.MinLevel)
	return response.Result(), err
}

// killBetweenCopies kills a rollback when only one of the two copies is marked, and lets a mover trash that copy.
func (s *site) killBetweenCopies(r row) {
	r.scene(s)
	r.runUpTo(s, "POST.replicas.tombstone.2")
	s.endLeases()
}

// Once the file is available, its rule asks for the copy that is still in the trash.
func TestRuleOvertakesRestore(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()

	for name, route := range map[string]string{"before the request": "/trash/restore", "after the request": "/dids/bulkdidsmeta"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, r := newSite(t, setting{onNginx: true, level: levelWithRace}), rollbackOfTwoCopies
			s.killBetweenCopies(r)

			bothCopies := annotated([]string{newContent}, mainRSE, backupRSE)
			s.beforeFirst(route, func() {
				s.must("did meta lab:f availability=AVAILABLE")
				s.copyWithoutRestores(func() error { return s.checkUsable(bothCopies) })
				s.runMover()
			})
			outcome := s.run(s.program, r.recovery, nil)
			require.Zero(t, outcome.code)
			require.Contains(t, outcome.output, "has another copy of lab:f by now")

			s.expireTrash()
			require.NoError(t, r.checkOutcome(s, bothCopies))
		})
	}
}

// A mover that only copies runs before each request of the undo, and must leave the original's place to the restore.
func TestCopyWaitsForTheUndo(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()

	s, r := newSite(t, setting{}), rollbackForApplication
	r.scene(s)
	s.withdrawOriginal()
	original := s.readDisks()

	copyAll := func() {
		s.copyWithoutRestores(func() error {
			if s.listFile().States[mainRSE] == "" && s.checkMetadata(annotated(nil)) == nil {
				return errors.New("the file is available, and its rule has yet to ask for a copy")
			}
			return nil
		})
		s.copyWithoutRestores(func() error { return nil })
	}
	s.beforeFirst("/trash/restore", copyAll)
	s.beforeFirst("/trash/lease", copyAll)
	s.must(r.recovery)
	require.Len(t, s.readDisks(), len(original), "the file was copied, and not restored")

	r.checkLastCopy(s, annotated(onlyNew))
}

// withdrawOriginal leaves the file as a rollback does that is killed after it has marked the replica at MAIN.
func (s *site) withdrawOriginal() {
	s.must("did meta lab:f availability=WITHDRAWN")
	s.setTombstone(mainRSE)
	s.runMover()
	require.NotContains(s.t, s.listFile().States, mainRSE)
}

// Another file with the name and the bytes of the withdrawn file lacks its metadata and datasets.
func TestNamesakeIsNotTheRestoredFile(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()

	s := newSite(t, setting{})
	s.killBeforeRestore()
	s.must("put source lab:all --rse BACKUP")

	outcome := s.run(s.program, "trash restore --wait --rse BACKUP lab:f", nil)
	require.NotZero(t, outcome.code)
	require.Contains(t, outcome.output, "is not restored: the name lab:f")
}

// beforeFirst calls act before the node gets the next request of a command for a route.
func (s *site) beforeFirst(route string, act func()) {
	var hasActed atomic.Bool
	node := s.proxy.node
	s.proxy.node = http.HandlerFunc(func(response http.ResponseWriter, r *http.Request) {
		if r.URL.Path == route && !hasActed.Swap(true) {
			act()
		}
		node.ServeHTTP(response, r)
	})
}

// copyWithoutRestores runs a mover that gets no jobs of the trash, until fault returns nil.
func (s *site) copyWithoutRestores(fault func() error) {
	api, err := client.New(client.Config{
		URLs: []string{s.front.URL}, User: testcluster.User, Password: testcluster.Password, Transport: withoutTrashJobs{s.front.Client().Transport},
	})
	require.NoError(s.t, err)

	require.EventuallyWithT(s.t, func(t *assert.CollectT) {
		m, err := mover.New(mover.Config{Client: api, Copy: true, Once: true, Folders: []string{s.path("rses")}, Logger: slog.New(slog.DiscardHandler)})
		require.NoError(t, err)
		require.NoError(t, m.Run(s.t.Context()))
		require.NoError(t, fault())
	}, patience, 20*time.Millisecond)
}

type withoutTrashJobs struct{ next http.RoundTripper }

func (w withoutTrashJobs) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Path != "/trash/lease" {
		return w.next.RoundTrip(r)
	}

	empty := httptest.NewRecorder()
	_, err := empty.WriteString(`{"jobs": []}`)
	return empty.Result(), err
}

// A greedy mover evicts the file after the command has detached it, and before the command states the deletion.
func TestOvertakenDeletionReportsNoSuccess(t *testing.T) {
	s := newSlowSite(t)
	uploadedAndCopied(s)
	s.beforeFirst("/replicas/tombstone", func() { s.await(func() error { return s.checkUnknown("f") }) })

	s.mustFail("did delete lab:f")
	s.expireTrash()
	s.requireStored(oldContent)

	s.must("trash empty lab:f --yes")
	s.runMover()
	require.Empty(t, s.placesOf(oldContent))
}
