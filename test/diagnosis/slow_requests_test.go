package diagnosis

import (
	"bufio"
	"context"
	"io"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// clientPause is the time for which a slow client neither sends nor reads.
const clientPause = 2 * time.Second

// With the lowest threshold, every request that can be slow leaves a line, which shows how the node has split its time.
func TestOnlyTheNodesOwnTimeIsSlow(t *testing.T) {
	s := newSite(t, 1)
	s.start()
	reader := s.addAccount("reader")
	s.addFiles("reader", 30_000)
	require.NoError(t, s.Members[0].Stop(syscall.SIGTERM))
	s.Members[0].Flags = []string{"--slow-request=1ns"}
	s.start()

	following, stopFollowing := context.WithCancel(t.Context())
	defer stopFollowing()
	feed, err := s.open(following, 0, reader, "GET /changes", nil)
	require.NoError(t, err)
	defer feed.Body.Close()
	_, err = bufio.NewReader(feed.Body).ReadString('\n')
	require.NoError(t, err)
	feedBefore := named(s.top(0).Routes, "GET /changes")

	download, err := s.open(t.Context(), 0, s.root, "GET /files/reader", nil, "X-Request-Id", "download")
	require.NoError(t, err)
	defer download.Body.Close()
	body, sender := io.Pipe()
	time.AfterFunc(clientPause, func() {
		io.WriteString(sender, `{"type": "DATASET"}`)
		sender.Close()
	})
	upload, err := s.open(t.Context(), 0, s.root, "POST /dids/reader/late", body, "X-Request-Id", "upload")
	require.NoError(t, err)
	upload.Body.Close()
	require.Equal(t, 201, upload.StatusCode)

	// The node has filled the connection's buffers once the time of the download stands still.
	for before := -1.0; ; time.Sleep(clientPause / 2) {
		running := named(s.top(0).Routes, "GET /files/:scope")
		require.Equal(t, 1, running.Running)
		if running.Seconds == before {
			break
		}
		before = running.Seconds
	}
	_, err = io.Copy(io.Discard, download.Body)
	require.NoError(t, err)

	feedAfter := named(s.top(0).Routes, "GET /changes")
	require.Equal(t, 1, feedAfter.Running)
	require.Less(t, feedAfter.Seconds-feedBefore.Seconds, clientPause.Seconds()/2, "waiting for events is not load")
	stopFollowing()
	require.NoError(t, s.Members[0].Stop(syscall.SIGTERM))

	// A new process has all of its lines left.
	s.start()
	for _, line := range []string{"GET /changes?since=0&follow=false", "GET /dumps/files", "GET /dumps/replicas?rse_expression=DISK", "GET /cluster/backup"} {
		s.must(line, "")
	}
	s.send(0, reader, "GET /rses/DISK", "", "X-Request-Id", "last")
	log := s.awaitLog(0, "request=last")

	require.Regexp(t, `WARN msg="slow request" method=GET route=/rses/:rse account=reader address=127.0.0.1 request=last status=200 took=\S+s `, log)
	require.NotRegexp(t, `slow request.* route=/(changes|dumps|cluster/backup)`, log)
	upLine := regexp.MustCompile(`request=upload .* client_wait=(\S+)`).FindStringSubmatch(log)
	require.NotNil(t, upLine, log)
	waited, err := time.ParseDuration(strings.TrimSpace(upLine[1]))
	require.NoError(t, err)
	require.Positive(t, waited)
}
