package system

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/test/internal/requests"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// TestCursorsHarmNoOtherRequest sends every read at one follower the cursors of other lists: unchanged, with the read's
// own fingerprint, and with a random edit. RAPID_SEED sets the seed.
func TestCursorsHarmNoOtherRequest(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	random := rand.New(rand.NewPCG(cursorSeed(t), 0))
	c := newCursorCluster(t)
	reads := slices.Concat(lists(), generatedReads(t))

	for round, foreign := range c.cursorsOfAllTables(reads) {
		c.emptyCaches()
		random.Shuffle(len(reads), func(i, j int) { reads[i], reads[j] = reads[j], reads[i] })

		for _, read := range reads {
			adopted := slices.Concat(read.fingerprint(t), foreign[fingerprintSize:])
			response := c.sendCursor(read, adopted)
			require.NotContains(t, response, "'after' belongs to another request", "the test's fingerprint of %s is wrong", read.path)

			c.sendCursor(read, editCursor(random, adopted))
			c.sendCursor(read, foreign)
		}

		c.addRule(fmt.Sprint("round", round), "*")
		c.requireEqualDigests()
		c.requireEqualLists(reads)
	}
}

func cursorSeed(t *testing.T) uint64 {
	seed := rand.Uint64()
	if text := os.Getenv("RAPID_SEED"); text != "" {
		var err error
		seed, err = strconv.ParseUint(text, 10, 64)
		require.NoError(t, err)
	}
	t.Logf("RAPID_SEED=%d", seed)
	return seed
}

// generatedReads returns a request for each reading route that has a list to page, or may get one.
func generatedReads(t *testing.T) (reads []list) {
	operations, err := requests.ReadOperations()
	require.NoError(t, err)

	values := map[string]string{"scope": "page", "name": "set1", "account": "root", "rse": "ONE"}
	filler := requests.Filler{
		Include: func(p requests.Place) bool {
			return p.Required || strings.HasSuffix(p.At, "expression") || p.At == ".dids"
		},
		Count: func(requests.Place) int { return 1 },
		Value: func(p requests.Place) any {
			if strings.HasSuffix(p.Name, "expression") { // no earlier read has cached this selection
				return fmt.Sprintf("*|unknown%d", len(reads))
			}
			if value, known := values[p.Name]; known {
				return value
			}
			return "1"
		},
	}

	for _, o := range operations {
		hasLevel := slices.ContainsFunc(o.Parameters, func(p requests.Parameter) bool { return p.Name == "consistency" })
		isEndless := o.Path == "/changes" // its parameter after is no cursor either
		if (o.Method == http.MethodGet || hasLevel) && !isEndless && !strings.HasPrefix(o.Path, "/auth/") {
			built := o.Build(filler)
			reads = append(reads, list{method: o.Method, path: built.Target(), body: built.Body})
		}
	}
	require.Greater(t, len(reads), 120)
	return reads
}

// cursorsOfAllTables returns one real cursor for each table of the store in which the first page of a read ends, and one
// that holds the hash of a line. It makes up the cursor for the names of RSEs.
func (c *cursorCluster) cursorsOfAllTables(reads []list) (cursors [][]byte) {
	byTable := map[byte][]byte{}
	for _, read := range reads {
		_, header, _ := read.send(c.t, c.user, url.Values{"page_size": {"1"}})
		next := header.Get("X-Dapple-Next")
		if next == "" {
			continue
		}

		cursor, table := decodeCursor(c.t, next), byte(0)
		if hasKeys := cursor[fingerprintSize] > 0; hasKeys {
			table = cursor[fingerprintSize+2] // after the number of keys, and the length of the first
		}
		if byTable[table] == nil {
			byTable[table] = cursor
		}
	}

	require.Greater(c.t, len(byTable), 5)
	byTable[kv.TableRSEName] = cursorAt(byTable[0], kv.TextKey(kv.TableRSEName, "ONE")) // every expression scans this table
	for _, table := range slices.Sorted(maps.Keys(byTable)) {
		cursors = append(cursors, byTable[table])
	}
	return cursors
}

// fingerprint returns the beginning of the list's cursors, as a client can compute it.
func (l list) fingerprint(t *testing.T) []byte {
	target, err := url.Parse(l.path)
	require.NoError(t, err)
	text := []byte(l.method + " " + target.EscapedPath() + "?" + target.Query().Encode() + " \n")

	if l.body != nil {
		body, err := json.Marshal(l.body)
		require.NoError(t, err)
		digest := sha256.Sum256(body)
		text = append(text, digest[:]...)
	}

	sum := sha256.Sum256(text)
	return sum[:fingerprintSize]
}

// editCursor changes the position in a cursor, and keeps its fingerprint.
func editCursor(random *rand.Rand, cursor []byte) []byte {
	const tables = 0x60
	edited := slices.Clone(cursor)
	at := fingerprintSize + random.IntN(len(cursor)-fingerprintSize)

	switch random.IntN(4) {
	case 0:
		edited[at] = byte(random.Uint32())
	case 1:
		edited = edited[:at]
	case 2:
		edited[fingerprintSize+2] = byte(random.IntN(tables))
	default:
		keys := make([][]byte, 1+random.IntN(3))
		for i := range keys {
			keys[i] = []byte{byte(random.IntN(tables)), byte(random.Uint32())}
		}
		edited = cursorAt(cursor, keys...)
	}
	return edited
}

// sendCursor returns the body of the response to the ordinary account.
func (c *cursorCluster) sendCursor(read list, cursor []byte) string {
	status, _, body := read.send(c.t, c.user, pageAfter(cursor))
	require.NotEqual(c.t, http.StatusInternalServerError, status, "%s with the cursor %x: %s", read.path, cursor, body)
	return string(body)
}

// requireEqualLists compares the follower's lists with the leader's, which has seen no cursor. Background work may
// change a list between the two requests, so it tries again. A wrong value in a cache would stay.
func (c *cursorCluster) requireEqualLists(reads []list) {
	selections := slices.DeleteFunc(slices.Clone(reads), func(l list) bool { return !strings.Contains(fmt.Sprint(l), "unknown") })
	for _, l := range slices.Concat(lists(), selections) {
		require.EventuallyWithT(c.t, func(t *assert.CollectT) {
			_, _, want := l.send(c.t, c.leader, nil)
			_, _, got := l.send(c.t, c.follower, nil)
			assert.Equal(t, string(want), string(got), l.path)
		}, 20*time.Second, 10*time.Millisecond)
	}
}
