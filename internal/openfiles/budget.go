// Package openfiles divides the process's limit on open files, so that connections cannot use up
// the descriptors that the process needs for its own files.
package openfiles

// unlimited stands for no limit, or an unknown one.
const unlimited = 1 << 30

const (
	// ownFiles is the number of descriptors reserved for Raft's log, the node's small state files, log files,
	// backups, listeners, profiles, and requests to name servers and identity providers.
	ownFiles = 64
	// adminFiles covers the connections of the admin port.
	adminFiles = 64
	// clusterFiles is the number of descriptors reserved for the cluster port: 256 connections that have not
	// proven membership yet, and as many to and from members.
	clusterFiles = 512
	// minStoreFiles and maxStoreFiles bound the open files of one store. They are Pebble's minimum and its
	// default.
	minStoreFiles, maxStoreFiles = 74, 1000
)

// Budget describes the division of a node's limit on open files.
type Budget struct {
	// Connections is the maximum number of client connections.
	Connections int
	// StoreFiles is the number of files that one store may keep open.
	StoreFiles int
	// Reserve is the number of descriptors for everything except client connections.
	Reserve int
	// Short is set if the limit on open files is too low for the descriptors that the node reserves for itself.
	// Client connections still get an eighth of the limit.
	Short bool
}

// ForNode divides the process's limit on open files between a node's own files and its client connections.
// connections is the configured maximum number of client connections.
func ForNode(limit, connections int) Budget {
	n := Budget{StoreFiles: min(max(limit/8, minStoreFiles), maxStoreFiles)}
	// Reserve descriptors for two Pebble stores: the old and the new one are both open while a Raft snapshot is
	// installed.
	n.Reserve = ownFiles + adminFiles + clusterFiles + 2*n.StoreFiles
	n.Short = limit-n.Reserve < min(connections, limit/8)
	n.Connections = min(connections, max(limit-n.Reserve, limit/8, 1))
	return n
}

// toolFiles is the number of descriptors that a command-line tool, as opposed to a server node, reserves for its
// own files and idle connections.
const toolFiles = 192

// Tasks returns how many concurrent tasks fit into a limit on open files if each needs filesPerTask
// descriptors. It is for commands other than a node, and returns at least 1.
func Tasks(limit, filesPerTask int) int {
	return max(1, max(limit-toolFiles, limit/4)/filesPerTask)
}
