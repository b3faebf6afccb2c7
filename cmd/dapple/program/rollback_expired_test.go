//go:build !windows

package program

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAdviceForExpiredContentWorks(t *testing.T) {
	l := newWithVersions(t)
	l.prints("rse attribute OUT trash_days=0.00001 keep_last_copies=false")
	l.putVersion("lab:all", "right", "1")
	l.putVersion("lab:all", "wrong", "2")
	require.NoError(t, os.Remove("out/"+l.pathWith("out", "wrong")))

	expires, err := time.Parse(time.RFC1123+"\n", l.prints("trash list lab:f -o {{.expires_at}}"))
	require.NoError(t, err)
	time.Sleep(time.Until(expires))

	// A host whose clock is behind sees the expiry only by this text.
	require.Eventually(t, func() bool {
		l.run("mover --once --named-folders")
		return strings.HasPrefix(l.prints("trash list lab:f -o {{.error}}"), "not purged")
	}, time.Minute, 200*time.Millisecond)

	code, _, messages := l.run("trash restore --replace lab:f")
	require.NotZero(t, code, messages)
	advice := regexp.MustCompile(`with dapple (.*), and run this command again`).FindStringSubmatch(messages)
	require.NotNil(t, advice, messages)

	l.prints(advice[1])
	l.prints("trash restore --replace lab:f")
	l.prints("get lab:f got")
	l.pathWith("got", "right")
}
