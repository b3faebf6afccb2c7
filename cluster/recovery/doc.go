// Package recovery founds a cluster on an existing state: the folder of a surviving member (recover.go), or a
// state that was restored from a backup (new_cluster.go). The node must be stopped.
//
// The new cluster has one voter and an id of its own. So tokens and sequences of the old one, which
// may name entries that are lost, do not count, and members of the old one that come back are kept
// out: the handshake between nodes refuses them.
package recovery
