//go:build unix

package renewal

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestRenewalReachesEveryHolder(t *testing.T) {
	testrun.Slow(t)
	program, err := testrun.Program(publicFolder(t))
	require.NoError(t, err)

	for name, c := range map[string]struct {
		// begin, if set, leaves the files unusable. finish completes the renewal.
		begin, finish func(s *site)
		piped         bool
	}{
		"in place": {finish: func(s *site) { s.install(s.renewed, "live", certFile, keyFile) }},
		"by a link": {finish: func(s *site) {
			require.NoError(s.t, os.Mkdir(s.path("second"), 0o755))
			s.install(s.renewed, "second", certFile, keyFile)
			require.NoError(s.t, os.Symlink("second", s.path("next")))
			require.NoError(s.t, os.Rename(s.path("next"), s.path("live")))
		}},
		"key first": {
			begin:  func(s *site) { s.install(s.renewed, "live", keyFile) },
			finish: func(s *site) { s.install(s.renewed, "live", certFile) },
		},
		"unreadable at first": {
			begin: func(s *site) {
				s.install(s.renewed, ".", keyFile)
				require.NoError(s.t, os.Chmod(s.path(keyFile), 0))
				require.NoError(s.t, os.Rename(s.path(keyFile), s.path("live", keyFile)))
				s.install(s.renewed, "live", certFile)
			},
			finish: func(s *site) { require.NoError(s.t, os.Chmod(s.path("live", keyFile), 0o644)) },
		},
		"not through pipes, which are read once": {piped: true, finish: func(s *site) { s.install(s.renewed, "live", certFile, keyFile) }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startSite(t, program, c.piped)
			s.expect("at the start", s.first.end, s.first.end)

			if c.begin != nil {
				c.begin(s)
				s.expect("while the files are unusable", s.first.end, time.Unix(0, 0))
			}

			c.finish(s)
			want := s.renewed.end
			if c.piped {
				want = s.first.end
			}
			s.expect("after the renewal", want, want)
			s.awaitStatus(want)
		})
	}
}

// expect checks the end of the certificate that each holder presents, and then the node's metric. The order matters,
// because a scrape reads the files too.
func (s *site) expect(when string, presented, metric time.Time) {
	s.t.Helper()
	name := s.addWork()
	got := map[string]time.Time{
		"HTTPS": s.servedAt(s.https), "cluster port": s.servedAt(s.cluster), "shadow": s.servedAt(s.shadow),
		"mover": s.storage.await(name), "webhook": s.webhook.await(name), "STOMP": s.broker.await(name),
	}
	want := map[string]time.Time{}
	for holder := range got {
		want[holder] = presented
	}

	for _, use := range []string{"https", "cluster"} {
		got["metric of "+use], want["metric of "+use] = s.metric(use), metric.UTC()
	}
	require.Equal(s.t, want, got, when)
}

// install writes some of a certificate's files into a folder of the site.
func (s *site) install(from certificate, folder string, names ...string) {
	s.t.Helper()
	for _, name := range names {
		text, err := os.ReadFile(filepath.Join(filepath.Dir(from.Cert), name))
		require.NoError(s.t, err)
		require.NoError(s.t, os.WriteFile(s.path(folder, name), text, 0o644))
	}
}
