package transport

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/dapple-catalogue/dapple/command"
)

// ClusterID names a cluster: 16 random bytes made when it was formed. The zero value is none.
type ClusterID [16]byte

// The first byte sent on a connection between nodes says what it carries: Raft's messages or internal calls.
const (
	kindRaft     = 'R'
	kindInternal = 'I'
)

const (
	protocolVersion   = 1
	maxName           = 255
	maxMessage        = 1 << 10
	helloHead         = 1 + 1 + 16 + 1 + 1
	helloResponseHead = 1 + 2 + 16 + 2
)

// hello is the first message that the dialling side sends.
type hello struct {
	kind    byte
	version byte
	cluster ClusterID
	from    string // the server id or name of the side that dials
	to      string // the server id that the dialling side expects to reach; empty accepts any node
}

// helloResponse is the response of the dialled side, which then closes the connection unless the code is
// CodeOK.
type helloResponse struct {
	version byte
	code    command.Code
	cluster ClusterID
	// message is the reason for a refusal. With CodeOK it repeats the server id that the dialling side asked for.
	message string
}

// Refusal is a handshake or a call that the peer refused before it did anything.
type Refusal struct {
	// Code tells why: CodeOtherCluster, CodeReplaced, CodeNotReady, CodeUnknownMethod, CodeQueueFull.
	Code command.Code
	// Message is the human-readable reason.
	Message string
}

func (r *Refusal) Error() string {
	return fmt.Sprintf("refused by the peer: %s (%s)", r.Message, r.Code)
}

// otherServerPrefix begins the message with which a node refuses a connection that was meant for another server id.
// All releases use the same prefix, so the dialling side can recognize this case.
const otherServerPrefix = "this node is "

// fromOtherServer reports whether a refusal shows that the wanted server is not at the address.
func (r *Refusal) fromOtherServer() bool {
	return r.Code == command.CodeOtherCluster || r.Code == command.CodeReplaced ||
		r.Code == command.CodeNotReady && strings.HasPrefix(r.Message, otherServerPrefix)
}

// wrongServerMessage returns the message with which a server refuses a connection that is meant for another.
func wrongServerMessage(own, wanted string) string {
	return otherServerPrefix + own + ", not " + wanted
}

var errHandshake = errors.New("malformed handshake")

func writeHello(w io.Writer, h hello) error {
	if len(h.from) > maxName || len(h.to) > maxName {
		return fmt.Errorf("%w: name longer than %d bytes", errHandshake, maxName)
	}
	b := make([]byte, 0, helloHead+len(h.from)+len(h.to))
	b = append(b, h.kind, h.version)
	b = append(b, h.cluster[:]...)
	b = append(b, byte(len(h.from)), byte(len(h.to)))
	b = append(b, h.from...)
	b = append(b, h.to...)
	_, err := w.Write(b)
	return err
}

func readHello(r io.Reader) (hello, error) {
	var head [helloHead]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return hello{}, err
	}
	h := hello{kind: head[0], version: head[1], cluster: ClusterID(head[2:18])}
	if h.kind != kindRaft && h.kind != kindInternal {
		return hello{}, fmt.Errorf("%w: first byte %#x", errHandshake, h.kind)
	}
	names := make([]byte, int(head[18])+int(head[19]))
	if _, err := io.ReadFull(r, names); err != nil {
		return hello{}, err
	}
	h.from, h.to = string(names[:head[18]]), string(names[head[18]:])
	return h, nil
}

func writeHelloResponse(w io.Writer, a helloResponse) error {
	if len(a.message) > maxMessage {
		a.message = a.message[:maxMessage]
	}
	b := make([]byte, 0, helloResponseHead+len(a.message))
	b = append(b, a.version)
	b = binary.BigEndian.AppendUint16(b, uint16(a.code))
	b = append(b, a.cluster[:]...)
	b = binary.BigEndian.AppendUint16(b, uint16(len(a.message)))
	b = append(b, a.message...)
	_, err := w.Write(b)
	return err
}

func readHelloResponse(r io.Reader) (helloResponse, error) {
	var head [helloResponseHead]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return helloResponse{}, err
	}
	a := helloResponse{
		version: head[0],
		code:    command.Code(binary.BigEndian.Uint16(head[1:])),
		cluster: ClusterID(head[3:19]),
	}
	n := int(binary.BigEndian.Uint16(head[19:]))
	if n > maxMessage {
		return helloResponse{}, fmt.Errorf("%w: message of %d bytes", errHandshake, n)
	}
	message := make([]byte, n)
	if _, err := io.ReadFull(r, message); err != nil {
		return helloResponse{}, err
	}
	a.message = string(message)
	return a, nil
}

// checkHello returns the response to a hello. serverID is this node's id, or empty if it does not run Raft.
// The response contains the cluster id only if the peer already knows it.
func checkHello(h hello, own ClusterID, serverID string, member bool) helloResponse {
	a := helloResponse{version: protocolVersion}
	none := ClusterID{}
	if h.cluster == own {
		a.cluster = own
	}
	switch {
	case h.version != protocolVersion:
		a.code, a.message = command.CodeUnknownMethod, fmt.Sprintf("protocol version %d is not spoken here, %d is", h.version, protocolVersion)
	case h.cluster != none && own != none && h.cluster != own:
		a.code, a.message = command.CodeOtherCluster, "this node belongs to another cluster"
	case h.kind == kindInternal:
		return a
	case h.cluster == none || own == none:
		a.code, a.message = command.CodeNotReady, "no Raft with a node that has no cluster"
	case serverID == "":
		a.code, a.message = command.CodeNotReady, "this node takes no part in Raft yet"
	case !member:
		a.code, a.message = command.CodeNotReady, fmt.Sprintf("this node knows no member %s", h.from)
	case h.to != serverID:
		// A node with another server id may now run at the wanted member's address. It must not vote in that
		// member's name.
		a.code, a.message = command.CodeNotReady, wrongServerMessage(serverID, h.to)
	}
	return a
}
