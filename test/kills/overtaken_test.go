//go:build !windows

package kills

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/testkit/testcluster"
	"github.com/dapple-catalogue/dapple/internal/testkit/testrun"
	"github.com/dapple-catalogue/dapple/mover"
)

// The undo of a killed rollback makes the file available, so its rule asks for the copy that is still in the trash.
func TestRuleOvertakesRestore(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()

	for name, isAccepted := range map[string]bool{"before the request": false, "after the request": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, r := newSite(t, setting{onNginx: true}), rollbackOfTwoCopies
			r.scene(s)
			r.runUpTo(s, "POST.replicas.tombstone.2")
			s.endLeases()

			bothCopies := annotated([]string{newContent}, mainRSE, backupRSE)
			s.overtakeRestore(bothCopies, isAccepted)
			outcome := s.run(*programFlag, r.recovery, nil)
			require.Zero(t, outcome.code)
			require.Contains(t, outcome.output, "has another copy of lab:f by now")

			s.expireTrash()
			require.NoError(t, r.checkOutcome(s, bothCopies))
		})
	}
}

// Another file with the name and the bytes of the withdrawn file lacks its metadata and datasets.
func TestNamesakeIsNotTheRestoredFile(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()

	s, r := newSite(t, setting{}), rollbackOfTwoCopies
	r.scene(s)
	r.runUpTo(s, "POST.trash.restore.1")
	s.endLeases()
	require.NoError(t, s.checkUnknown("f"))
	s.must("put source lab:all --rse BACKUP")

	outcome := s.run(*programFlag, "trash restore --wait --rse BACKUP lab:f", nil)
	require.NotZero(t, outcome.code)
	require.Contains(t, outcome.output, "is not restored: the name lab:f")
}

// overtakeRestore lets a mover make the wanted copies just before or after the node gets a command's request for a restore.
func (s *site) overtakeRestore(want usable, isAccepted bool) {
	node := s.proxy.node
	s.proxy.node = http.HandlerFunc(func(response http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path != "/trash/restore":
			node.ServeHTTP(response, r)
		case isAccepted:
			node.ServeHTTP(response, r)
			s.copyWithoutRestores(want)
			s.runMover()
		default:
			s.copyWithoutRestores(want)
			node.ServeHTTP(response, r)
		}
	})
}

// copyWithoutRestores runs a mover that gets no jobs of the trash, until the wanted copies exist.
func (s *site) copyWithoutRestores(want usable) {
	api, err := client.New(client.Config{
		URLs: []string{s.front.URL}, User: testcluster.User, Password: testcluster.Password, Transport: withoutTrashJobs{s.front.Client().Transport},
	})
	require.NoError(s.t, err)

	require.EventuallyWithT(s.t, func(t *assert.CollectT) {
		m, err := mover.New(mover.Config{Client: api, Copy: true, Once: true, Logger: slog.New(slog.DiscardHandler)})
		require.NoError(t, err)
		require.NoError(t, m.Run(s.t.Context()))
		require.NoError(t, s.checkUsable(want))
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
