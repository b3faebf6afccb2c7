package replication

import (
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

// wires is a cluster of Rafts with the real Transport, connected in memory. Use it under synctest.
type wires struct {
	t     *testing.T
	names []string
	// roundTrips has the distance of servers from the others. The larger of two counts.
	roundTrips map[string]time.Duration
	nodes      map[string]*wiredNode
	down       sync.Map // "from to": dials and writes fail
	done       chan struct{}
}

type wiredNode struct {
	simNode
	w        *wires
	log      *hookedLog
	trans    *Transport
	progress *Progress
	conns    chan net.Conn
	closed   chan struct{}
}

// hookedLog lets a test delay the reads and writes of a log.
type hookedLog struct {
	*raft.InmemStore
	writing   func([]*raft.Log)
	reading   atomic.Pointer[func(index uint64)]
	writeTime atomic.Int64
}

func (l *hookedLog) StoreLogs(entries []*raft.Log) error {
	if l.writing != nil {
		l.writing(entries)
	}
	time.Sleep(time.Duration(l.writeTime.Load()))
	return l.InmemStore.StoreLogs(entries)
}

func (l *hookedLog) GetLog(index uint64, e *raft.Log) error {
	if reading := l.reading.Load(); reading != nil {
		(*reading)(index)
	}
	return l.InmemStore.GetLog(index, e)
}

// startWires starts voters with the product's settings, which tune may change.
func startWires(t *testing.T, roundTrips map[string]time.Duration, tune func(*raft.Config), names ...string) *wires {
	w := &wires{t: t, names: names, roundTrips: roundTrips, nodes: map[string]*wiredNode{}, done: make(chan struct{})}
	var members raft.Configuration
	for _, name := range names {
		members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(name), Address: raft.ServerAddress(name)})
		w.nodes[name] = &wiredNode{simNode: simNode{name: name}, w: w, progress: NewProgress(), conns: make(chan net.Conn), closed: make(chan struct{})}
	}
	for name, n := range w.nodes {
		n.log = &hookedLog{InmemStore: raft.NewInmemStore()}
		inner := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
			Stream: n, MaxPool: 3, Timeout: 5 * time.Second, Logger: hclog.NewNullLogger(), MaxRPCsInFlight: MostInFlight,
		})
		n.trans = NewTransport(inner, n.progress, Hooks{
			Stuck: func() bool { return false }, Find: listed, ID: raft.ServerID(name),
			RoundTrip: func(peer string) time.Duration { return w.roundTrip(name, peer) },
		})
		conf := raft.DefaultConfig()
		conf.LocalID, conf.Logger, conf.CommitTimeout = raft.ServerID(name), hclog.NewNullLogger(), 10*time.Millisecond
		conf.HeartbeatTimeout, conf.ElectionTimeout, conf.LeaderLeaseTimeout = 2*time.Second, 2*time.Second, 500*time.Millisecond
		conf.MaxAppendEntries, conf.SnapshotThreshold = RaftEntries, 1<<40
		if tune != nil {
			tune(conf)
		}
		snapshots := raft.NewInmemSnapshotStore()
		require.NoError(t, raft.BootstrapCluster(conf, n.log, n.log, snapshots, n.trans, members))
		n.log.writing = n.trans.SendEarly()
		cache, err := raft.NewLogCache(1, n.log)
		require.NoError(t, err)
		n.raft, err = raft.NewRaft(conf, n, n.trans.Notifying(cache, func(error) {}), n.log, snapshots, n.trans)
		require.NoError(t, err)
		n.trans.Serve(n.raft)
	}
	t.Cleanup(w.stop)
	return w
}

func (w *wires) stop() {
	close(w.done)
	for _, n := range w.nodes {
		n.trans.Hurry()
		stopped := n.raft.Shutdown()
		n.progress.CutAll()
		require.NoError(w.t, stopped.Error())
	}
	time.Sleep(time.Minute) // for calls in flight
}

// set connects or disconnects each of some servers and each of some others.
func (w *wires) set(up bool, some []string, others ...string) {
	for _, a := range some {
		for _, b := range others {
			w.down.Store(a+" "+b, !up)
			w.down.Store(b+" "+a, !up)
		}
	}
}

func (w *wires) isDown(from, to string) bool {
	down, _ := w.down.Load(from + " " + to)
	return down == true
}

func (w *wires) roundTrip(a, b string) time.Duration { return max(w.roundTrips[a], w.roundTrips[b]) }

// await waits for a condition, for a minute at most.
func (w *wires) await(what string, is func() bool) {
	w.t.Helper()
	for began := time.Now(); !is(); time.Sleep(5 * time.Millisecond) {
		require.Less(w.t, time.Since(began), time.Minute, what)
	}
}

// leader waits until one of some servers is the leader.
func (w *wires) leader(some ...string) *wiredNode {
	w.t.Helper()
	i := -1
	w.await("a leader", func() bool {
		i = slices.IndexFunc(some, func(name string) bool { return w.nodes[name].raft.State() == raft.Leader })
		return i >= 0
	})
	return w.nodes[some[i]]
}

func without(all []string, one string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(name string) bool { return name == one })
}

func (n *wiredNode) Network() string { return "wire" }
func (n *wiredNode) String() string  { return n.name }
func (n *wiredNode) Addr() net.Addr  { return n }
func (n *wiredNode) Close() error    { close(n.closed); return nil }

func (n *wiredNode) Accept() (net.Conn, error) {
	select {
	case c := <-n.conns:
		return c, nil
	case <-n.closed:
		return nil, net.ErrClosed
	}
}

// Dial takes four round trips, as with a cluster key.
func (n *wiredNode) Dial(target raft.ServerAddress, _ time.Duration) (net.Conn, error) {
	to, _, _ := strings.Cut(string(target), "/")
	time.Sleep(4 * n.w.roundTrip(n.name, to))
	if n.w.isDown(n.name, to) {
		return nil, errors.New("down")
	}
	near, nearWire := net.Pipe()
	far, farWire := net.Pipe()
	select {
	case n.w.nodes[to].conns <- far:
	case <-n.w.done:
		return nil, net.ErrClosed
	}
	go n.w.carry(n.name, to, nearWire, farWire)
	go n.w.carry(to, n.name, farWire, nearWire)
	return near, nil
}

// carry delivers bytes in one direction, half a round trip later.
func (w *wires) carry(from, to string, in, out net.Conn) {
	type packet struct {
		data []byte
		due  time.Time
	}
	packets := make(chan packet, 4096)
	go func() {
		defer close(packets)
		for buffer := make([]byte, 64<<10); ; {
			k, err := in.Read(buffer)
			if err != nil || w.isDown(from, to) {
				return
			}
			packets <- packet{slices.Clone(buffer[:k]), time.Now().Add(w.roundTrip(from, to) / 2)}
		}
	}()
	ended := make(chan struct{})
	defer close(ended)
	go func() {
		select {
		case <-w.done:
		case <-ended:
		}
		_, _ = in.Close(), out.Close()
	}()
	for p := range packets {
		time.Sleep(time.Until(p.due))
		if _, err := out.Write(p.data); errors.Is(err, io.ErrClosedPipe) {
			_ = in.Close()
		}
	}
}

// ask hands a request to a server as if it had come over the network, and returns the response.
func (n *wiredNode) ask(request any) raft.RPCResponse {
	response := make(chan raft.RPCResponse, 1)
	n.trans.requests.passToRaft(raft.RPC{Command: request, RespChan: response})
	return <-response
}

func header(name string) raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(name), Addr: []byte(name)}
}
