// Package transport is the one port between nodes. It listens, dials, proves who a peer is, and
// carries Raft's connections and the nodes' internal calls.
//
// It knows only bytes and peers. The caller's table of methods defines the calls, and says
// which calls a node without a cluster may make. It never repeats a call.
//
// Start with transport.go, then handshake.go (the first messages), call_server.go and
// call_client.go. raft_layer.go serves Raft; tls.go, key_proof.go and cluster_key.go prove
// identities.
//
// Neither side acts on anything before the handshake has named both ends and their cluster.
// Everything that a peer sends is bounded before memory is allocated for it. DESIGN.md gives the
// reasons.
package transport
