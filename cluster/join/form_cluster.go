package join

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/transport"
)

// pledge is this node's promise to let only one candidate form the cluster, until a deadline.
type pledge struct {
	to    string
	until time.Time
}

// listenPolls is the number of poll intervals (5 s) for which a node listens for members of an earlier cluster,
// before it forms one alone. Members dial a missing node at least once per lastSearchPause.
const listenPolls = 10

// joinOrForm contacts the other addresses until this node has joined a cluster or may form one. It returns
// when the node file names the cluster. Until then the node runs no Raft, and so does not vote.
func (j *Joiner) joinOrForm() error {
	listenUntil := time.Now().Add(listenPolls * j.Config.PollInterval)
	for j.Ctx.Err() == nil {
		responses, silence := j.greetAll()
		done, err := j.actOnHellos(responses, silence, listenUntil)
		if done || err != nil {
			return err
		}
		j.Sleep(core.Jitter(200*time.Millisecond), nil)
	}
	return j.Ctx.Err()
}

// greetAll sends a hello to all other addresses at once. It returns the responses, without this node's own,
// and a text with the errors of the other calls.
func (j *Joiner) greetAll() ([]helloMessage, string) {
	var (
		mu        sync.Mutex
		responses []helloMessage
		silence   transport.Silence
		asking    sync.WaitGroup
	)
	for _, address := range j.book.All(j.Ctx) {
		asking.Go(func() {
			var a helloMessage
			code, err := j.Ask(j.Ctx, address, core.MethodHello, j.ownHello(), &a)
			if err != nil {
				silence.Add(address, err)
			}
			if err != nil || code != command.CodeOK || a.ServerID == j.ServerID() {
				return
			}
			j.rememberPeers(a)
			mu.Lock()
			defer mu.Unlock()
			responses = append(responses, a)
		})
	}
	asking.Wait()

	if silence.HasHangUp() && !j.Config.IsProtected() {
		return responses, silence.String() + singleServerHint
	}
	return responses, silence.String()
}

// singleServerHint is for a node that a single server without a cluster key has turned away, which it does without a word.
const singleServerHint = "; if that is a single server, it closes connections until you invite a node: " +
	"run 'dapple cluster join' there, and start this node as it says"

// rememberPeers takes the greeting of another node, and adds its address and the peers that it knows to the
// addresses that this node contacts. So each new node needs the address of only one other. It ignores a sender that
// already belongs to a cluster.
func (j *Joiner) rememberPeers(m helloMessage) {
	if m.Cluster == "" {
		j.book.Hear(append(m.Peers, m.Address)...)
	}
}

// actOnHellos joins or forms a cluster if the other nodes' responses to this node's greeting allow it. Otherwise it
// records what the node waits for. It returns true once the node has saved a cluster id in its data folder.
func (j *Joiner) actOnHellos(responses []helloMessage, silence string, listenUntil time.Time) (bool, error) {
	own := j.ownHello()
	lowest, known := own, map[string]helloMessage{}
	clusters := map[string][]helloMessage{}
	for _, a := range responses {
		if a.Cluster != "" {
			name := a.Cluster
			clusters[name] = append(clusters[name], a)
			continue
		}
		if a.Learner {
			continue // that node only joins clusters, so it does not count towards forming one
		}
		if a.Name == own.Name {
			j.reportWaiting(fmt.Sprintf("another node is named %s too, at %s", a.Name, a.Address))
			return false, nil
		}
		known[a.ServerID] = a
		if a.Name < lowest.Name {
			lowest = a
		}
	}
	if len(clusters) == 1 {
		for name, members := range clusters {
			return j.joinCluster(name, members)
		}
	}
	lookupErr, expect := j.book.Doubt(j.Config.BootstrapExpect), j.Config.BootstrapExpect
	switch token, tokenErr := j.joinToken(); {
	case len(clusters) > 1:
		j.reportWaiting("the nodes to join belong to different clusters")
	case lookupErr != nil:
		j.reportWaiting("looking for nodes: " + lookupErr.Error())
	case j.isEmptiedFirstNode():
		j.reportWaiting("waiting for a cluster to join: the data folder is empty, but " + j.Transport.MissedBy() +
			" knows this node as a member: check --data-dir, or restart with the other members in --join")
	case tokenErr != nil:
		j.reportWaiting(fmt.Sprintf("waiting for a cluster to join: no address of --join has a cluster, and the token cannot be read: %v", tokenErr))
	case token != "":
		j.reportWaiting("waiting for a cluster to join: no address of --join has a cluster, and a node with a join token forms none" + silence)
	case j.Config.Learner:
		j.reportWaiting("waiting for a cluster to join: a node with --learner forms none" + silence)
	case len(known)+1 < expect:
		j.reportWaiting(fmt.Sprintf("forming: %d of %d nodes are there%s%s", len(known)+1, expect, silence, j.ownAddressHint()))
	case lowest.Name != own.Name:
		j.reportWaiting("forming: waiting for node " + lowest.Name)
	case j.mayBeFirstNode() && time.Now().Before(listenUntil):
		j.reportWaiting("forming: listening for members of an existing cluster first")
	default:
		return j.formCluster(known)
	}
	return false, nil
}

// ownAddressHint explains that a node counts itself in addition to the addresses to join, if they lack its own or
// spell it differently. It returns "" otherwise.
func (j *Joiner) ownAddressHint() string {
	own := j.Config.ClusterAdvertise
	if len(j.Config.Join) == 0 || j.book.UsesDNS() || slices.Contains(j.Config.Join, own) {
		return ""
	}
	return "; this node's address is not in --join, so it counts as a further node: " +
		"if --join has it in another spelling, set --cluster-advertise to that, or set --bootstrap-expect to the number of nodes"
}

// mayBeFirstNode reports whether this node's settings fit both a new single server and the first node of a cluster
// that has grown since.
func (j *Joiner) mayBeFirstNode() bool {
	return j.Config.BootstrapExpect == 1 && j.Config.IsProtected()
}

// isEmptiedFirstNode reports whether this node would form a cluster alone, although a cluster knows it as a member.
func (j *Joiner) isEmptiedFirstNode() bool { return j.mayBeFirstNode() && j.Transport.MissedBy() != "" }

// joinToken returns this node's join token, or "" for none.
func (j *Joiner) joinToken() (string, error) {
	if j.Config.JoinToken == nil {
		return "", nil
	}
	return j.Config.JoinToken()
}

// onlyJoins reports whether this node may only join an existing cluster, and never help to form one. That is so if
// it is configured as a learner, or has a join token, which only an existing cluster can issue. A token file that
// cannot be read yet counts as a token. An emptied first node only joins too.
func (j *Joiner) onlyJoins() bool {
	token, err := j.joinToken()
	return j.Config.Learner || j.isEmptiedFirstNode() || token != "" || err != nil
}

// formCluster forms a new cluster, if enough nodes promise to let no other node do so. It first saves the cluster's
// id in the node file, which holds this node's identity on disk, so that a restart after a crash continues with the
// same cluster.
func (j *Joiner) formCluster(others map[string]helloMessage) (bool, error) {
	start := time.Now()
	own := j.ServerID()
	if to := j.givePledge(own); to != own {
		j.reportWaiting("forming: waiting for " + to)
		return false, nil
	}
	pledges := 1 + j.collectPledges(others)
	if pledges < j.Config.BootstrapExpect || time.Since(start) > j.Config.PledgeTime/2 {
		j.dropPledge(own)
		j.reportWaiting(fmt.Sprintf("forming: %d of %d pledges", pledges, j.Config.BootstrapExpect))
		return false, nil
	}
	var id transport.ClusterID
	if _, err := rand.Read(id[:]); err != nil {
		return false, err
	}
	if _, err := j.Genesis(id); err != nil {
		return false, err
	}
	j.Log.Info("forming a cluster", "cluster", nodefile.HexOf(id), "voters_expected", j.Config.BootstrapExpect)
	err := j.UpdateIdentity(func(m *nodefile.Identity) { m.Cluster, m.Forming = nodefile.HexOf(id), j.Config.BootstrapExpect })
	return err == nil, err
}

// Genesis makes the first command of a new cluster.
func (j *Joiner) Genesis(id transport.ClusterID) (*command.Genesis, error) {
	if j.Config.Genesis == nil {
		return nil, errors.New("this node may not form a cluster: it was given no first account")
	}
	g, err := j.Config.Genesis(id)
	if err != nil {
		return nil, fmt.Errorf("forming a cluster is refused: %w", err)
	}
	g.ClusterId = id[:]
	return g, nil
}

// collectPledges asks the other nodes concurrently to let only this node form the cluster, and returns how many
// have promised that.
func (j *Joiner) collectPledges(others map[string]helloMessage) int {
	// A pledge, a node's promise to let only this node form the cluster, expires after PledgeTime. Time out well
	// before that, so that granted pledges do not expire while this node waits for one that does not respond.
	ctx, cancel := context.WithTimeout(j.Ctx, j.Config.PledgeTime*2/5)
	defer cancel()
	var granted atomic.Int64
	var asking sync.WaitGroup
	for id, o := range others {
		asking.Go(func() {
			var a pledgeMessage
			code, err := j.AskLong(ctx, o.Address, core.MethodPledge, pledgeMessage{Candidate: j.ServerID()}, &a)
			if err == nil && code == command.CodeOK && a.Granted && a.By == id {
				granted.Add(1)
			}
		})
	}
	asking.Wait()
	return int(granted.Load())
}

// givePledge promises to let only the given candidate form the cluster, unless another candidate holds that
// promise. It returns the candidate that holds it.
func (j *Joiner) givePledge(to string) string {
	j.mu.Lock()
	defer j.mu.Unlock()
	now := time.Now()
	if j.pledge.to == to || now.After(j.pledge.until) {
		j.pledge = pledge{to: to, until: now.Add(j.Config.PledgeTime)}
	}
	return j.pledge.to
}

func (j *Joiner) dropPledge(to string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.pledge.to == to {
		j.pledge = pledge{}
	}
}

func (j *Joiner) ownHello() helloMessage {
	m := j.Identity()
	if id := m.ClusterID(); id != (transport.ClusterID{}) {
		return helloMessage{Name: m.Name, Address: j.Config.ClusterAdvertise, Cluster: nodefile.PublicName(id)}
	}
	return helloMessage{Name: m.Name, ServerID: m.ServerID(), Address: j.Config.ClusterAdvertise, Peers: j.book.Known(), Learner: j.onlyJoins()}
}

// HandleHello responds with this node's name, address and cluster.
func (j *Joiner) HandleHello(ctx context.Context, body []byte) (command.Code, []byte) {
	var from helloMessage
	if err := json.Unmarshal(body, &from); err == nil && j.isListed(transport.PeerOf(ctx)) {
		j.rememberPeers(from)
	}
	return core.Answer(j.ownHello())
}

// HandlePledge responds to a node that wants to form a new cluster. It grants or refuses a pledge: a promise to let
// no other node form the cluster for a while.
func (j *Joiner) HandlePledge(ctx context.Context, body []byte) (command.Code, []byte) {
	var q pledgeMessage
	if err := json.Unmarshal(body, &q); err != nil || q.Candidate == "" {
		return command.CodeInvalidValue, nil
	}
	if peer := transport.PeerOf(ctx); !j.isListed(peer) || !peer.Is(q.Candidate) {
		return command.CodeAccessDenied, nil
	}
	if j.Identity().Cluster != "" || j.onlyJoins() {
		return core.Answer(pledgeMessage{Candidate: q.Candidate})
	}
	to := j.givePledge(q.Candidate)
	return core.Answer(pledgeMessage{Candidate: q.Candidate, To: to, By: j.ServerID(), Granted: to == q.Candidate})
}

type helloMessage struct {
	Name     string `json:"name"`
	ServerID string `json:"server_id"`
	Address  string `json:"address"`
	// Cluster is the public name of the sender's cluster, or empty if it has none. The name tells clusters apart
	// without revealing the id, which only members learn.
	Cluster string `json:"cluster,omitempty"`
	// Peers are the addresses at which the sender looks for other nodes.
	Peers []string `json:"peers,omitempty"`
	// Learner is set if the sender only joins an existing cluster and never helps to form one, because it is
	// configured not to vote or has a join token.
	Learner bool `json:"learner,omitempty"`
}

type pledgeMessage struct {
	Candidate string `json:"candidate"`
	Granted   bool   `json:"granted,omitempty"`
	To        string `json:"to,omitempty"` // the candidate that the responding node has promised to let form the cluster
	By        string `json:"by,omitempty"` // server id of the responding node
}
