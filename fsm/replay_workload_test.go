package fsm

// scripts/record-log copies this file into the source of a release, like replay_probe_test.go.

import (
	"bytes"
	"compress/gzip"
	"encoding/gob"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

var (
	recordTo     = flag.String("record-log", "", "the file that TestRecordLog writes")
	workloadSeed = flag.Uint64("log-seed", 1, "the seed of the workload")
	recordRounds = flag.Int("log-rounds", 12, "how often TestRecordLog plays the stories")
)

// TestRecordLog records a cluster that begins one feature level below this version's, and then rises.
func TestRecordLog(t *testing.T) {
	if *recordTo == "" {
		t.Skip("scripts/record-log runs it")
	}
	w := newLogWorkload(t)
	w.dropsUnknown = true
	w.begin(kv.NewestFeatureLevel - 1)
	w.playRounds(1)
	w.playLine(fmt.Sprint("- RaiseFeatures level:", kv.NewestFeatureLevel))
	w.playRounds(*recordRounds)
	var packed bytes.Buffer
	z, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	require.NoError(t, err)
	require.NoError(t, gob.NewEncoder(z).Encode(w.log))
	require.NoError(t, z.Close())
	require.NoError(t, os.WriteFile(*recordTo, packed.Bytes(), 0o644))
}

// logWorkload plays the stories of testdata/workload.txt, which describes their format.
type logWorkload struct {
	t       *testing.T
	probe   *applyProbe
	random  *rand.Rand
	stories [][]string
	// dropsUnknown leaves out the commands and fields that this version lacks. Otherwise they are typing errors.
	dropsUnknown bool
	// disturbs is set after the first story. Some commands then come from the wrong account.
	disturbs bool

	log       []loggedEntry
	now       time.Time
	level     uint64
	version   uint64
	datasets  []map[string]string // the variables of each dataset
	variables map[string]string
	lists     map[string][]string
}

func newLogWorkload(t *testing.T) *logWorkload {
	t.Helper()
	text, err := os.ReadFile("testdata/workload.txt")
	require.NoError(t, err)
	w := &logWorkload{
		t: t, probe: newApplyProbe(t), random: rand.New(rand.NewPCG(*workloadSeed, 0)),
		now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), variables: map[string]string{},
		lists: map[string][]string{"users": {"ann", "bob", "cat"}, "rses": {"A", "B", "C", "D_SCRATCHDISK"}},
	}
	for _, paragraph := range strings.Split(strings.TrimSpace(string(text)), "\n\n")[1:] {
		lines := strings.Split(strings.ReplaceAll(paragraph, "\n  ", " "), "\n")
		var times int
		_, err = fmt.Sscanf(lines[0], "# %d", &times)
		require.NoError(t, err, lines[0])
		w.stories = append(w.stories, slices.Repeat([][]string{lines[1:]}, times)...)
	}
	return w
}

// begin forms the cluster at a feature level, with the first story.
func (w *logWorkload) begin(level uint64) {
	w.level = level
	for _, line := range w.stories[0] {
		w.playLine(line)
	}
	w.stories, w.disturbs = w.stories[1:], true
}

func (w *logWorkload) playRounds(rounds int) {
	for range rounds {
		for _, i := range w.random.Perm(len(w.stories)) {
			recent := w.datasets[max(len(w.datasets)-12, 0):]
			w.useDataset(recent[w.random.IntN(len(recent))])
			for _, line := range w.stories[i] {
				w.playLine(line)
			}
		}
		w.playLine("- Digest")
	}
}

func (w *logWorkload) pick(from []string) string { return from[w.random.IntN(len(from))] }

func (w *logWorkload) useDataset(variables map[string]string) {
	w.variables, w.lists["files"] = variables, nil
	count, err := strconv.Atoi(variables["count"])
	require.NoError(w.t, err)
	for i := range count {
		w.lists["files"] = append(w.lists["files"], fmt.Sprintf(`scope:"%s" name:"f%s.%d"`, variables["user"], variables["n"], i))
	}
}

var (
	workloadRepeat = regexp.MustCompile(`\[(\w+): (.*?)\]`)
	workloadChoice = regexp.MustCompile(`<[^<>]*>`)
)

func (w *logWorkload) expand(line string) string {
	line = workloadRepeat.ReplaceAllStringFunc(line, func(match string) string {
		parts := workloadRepeat.FindStringSubmatch(match)
		var all []string
		for _, item := range w.lists[parts[1]] {
			all = append(all, strings.ReplaceAll(parts[2], "%", item))
		}
		return strings.Join(all, " ")
	})
	for workloadChoice.MatchString(line) {
		line = workloadChoice.ReplaceAllStringFunc(line, func(match string) string { return w.pick(strings.Split(match[1:len(match)-1], ";")) })
	}
	w.variables["now"], w.variables["level"] = fmt.Sprint(w.now.UnixMicro()), fmt.Sprint(w.level)
	w.variables["version"] = fmt.Sprint(w.version)
	return os.Expand(line, func(name string) string {
		require.NotEmpty(w.t, w.variables[name], "$%s", name)
		return w.variables[name]
	})
}

func (w *logWorkload) playLine(line string) {
	for step := range strings.SplitSeq(w.expand(line), "&&") {
		first, rest, _ := strings.Cut(strings.TrimSpace(step), " ")
		switch first {
		case "":
		case "wait":
			pause, err := time.ParseDuration(rest)
			require.NoError(w.t, err)
			w.now = w.now.Add(pause)
		case "new":
			n, rses, order := len(w.datasets), w.lists["rses"], w.random.Perm(len(w.lists["rses"]))
			w.datasets = append(w.datasets, map[string]string{
				"n": fmt.Sprint(n), "id": fmt.Sprintf("%015d", n), "count": rest, "user": w.pick(w.lists["users"]), "rse": rses[order[0]], "other": rses[order[1]],
			})
			w.useDataset(w.datasets[n])
		default:
			name, fields, _ := strings.Cut(rest, " ")
			w.playCommand(strings.TrimPrefix(first, "-"), name, fields)
		}
	}
}

func (w *logWorkload) newMessage(name string) proto.Message {
	found, err := protoregistry.GlobalTypes.FindMessageByName(protoreflect.FullName("dapple.command." + name))
	require.NoError(w.t, err, name)
	return found.New().Interface()
}

func (w *logWorkload) encode(message proto.Message) []byte {
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(message)
	require.NoError(w.t, err)
	return data
}

func (w *logWorkload) playCommand(issuer, name, fields string) {
	types := command.Types()
	place := slices.IndexFunc(types, func(t command.Type) bool { return t.String() == name })
	// At level 10, the trash lease of 0.4.0 differs from that of 0.3.0, which defines the level.
	if place < 0 && w.dropsUnknown || name == "LeaseTrash" && w.level == 10 && w.level < kv.NewestFeatureLevel {
		return
	}
	message := w.newMessage(name)
	require.NoError(w.t, prototext.UnmarshalOptions{DiscardUnknown: w.dropsUnknown}.Unmarshal([]byte(fields), message), "%s %s", name, fields)
	c := command.Command{Type: types[place], Issuer: issuer, Payload: w.encode(message)}
	if w.disturbs && issuer != "" {
		switch w.random.IntN(25) {
		case 0, 1:
			c.Issuer = w.pick([]string{"ann", "bob", "cat", "site", "root"})
		case 2:
			key := fmt.Append(nil, w.random.IntN(20))
			c.Type, c.Payload = command.TypeOnce, w.encode(&command.Once{Key: key, Fingerprint: []byte(name), Type: uint32(c.Type), Payload: c.Payload, Window: 60e6})
		}
	}
	if w.probe.m.Check(&c) != nil { // the leader would not append it at this level
		return
	}
	result := w.send(c)
	if result.Code == command.CodeOverloaded {
		w.now = w.now.Add(30 * time.Second)
		result = w.send(c)
	}
	w.noteJobs(name, result)
	w.noteVersion(result)
}

// noteVersion keeps the version that a conditional write has found, for the next such write.
func (w *logWorkload) noteVersion(result command.Result) {
	if result.Code != command.CodeVersionMismatch {
		return
	}
	mismatch := &command.VersionMismatch{}
	require.NoError(w.t, proto.Unmarshal(result.Payload, mismatch))
	if items := mismatch.GetItems(); len(items) > 0 {
		w.version = items[0].Found
	}
}

// send appends a command to the log. At times the leader's clock stands, or the node has another command pending.
func (w *logWorkload) send(c command.Command) command.Result {
	w.now = w.now.Add(time.Duration(w.random.IntN(8)) * 10 * time.Millisecond)
	if c.Issuer != "" {
		c.Sequence, c.Seq = command.SequenceID([]byte("session of node1")), uint64(len(w.log))
		c.Lowest = c.Seq - w.random.Uint64N(2)
	}
	data, err := command.EncodeEntry(command.Entry{Time: w.now.UnixMicro(), Commands: []command.Command{c}})
	require.NoError(w.t, err)
	result, outcome := w.probe.apply(w.t, data)
	w.log, w.level = append(w.log, loggedEntry{data, outcome}), outcome.Level
	return result
}

// noteJobs keeps the jobs that a mover has got, for its reports.
func (w *logWorkload) noteJobs(name string, result command.Result) {
	if result.Code != command.CodeOK {
		return
	}
	switch name {
	case "LeaseTransfers", "LeaseDeletions":
		leased := &command.Leased{}
		require.NoError(w.t, proto.Unmarshal(result.Payload, leased))
		w.lists["jobs"] = nil
		for _, j := range leased.Jobs {
			w.lists["jobs"] = append(w.lists["jobs"], fmt.Sprintf("scope:%q name:%q rse:%q lease:%d", j.Scope, j.Name, j.Rse, j.Lease))
		}
	case "AddTrash", "LeaseTrash":
		message := w.newMessage("TrashJobs") // 0.2.0 lacks the Go type
		require.NoError(w.t, proto.Unmarshal(result.Payload, message))
		var leased struct {
			IDs   []string
			Lease string
		}
		require.NoError(w.t, json.Unmarshal([]byte(protojson.Format(message)), &leased))
		for _, id := range leased.IDs {
			w.lists["trashjobs"] = append(w.lists["trashjobs"], "entry:"+id+" lease:"+leased.Lease)
		}
		if name == "AddTrash" {
			all := slices.Concat(w.lists["trashed"], leased.IDs)
			w.lists["trashed"] = all[max(len(all)-4, 0):]
		}
	case "ReportTrash":
		w.lists["trashjobs"] = nil
	}
}
