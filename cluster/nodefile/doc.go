// Package nodefile keeps the facts that a node needs before Raft runs, in two small files of its data folder.
//
// node.json says who the node is: its name, its incarnation, its cluster (identity.go). memory.json
// holds the last known commit index and each member's acknowledged progress (memory.go), so
// that a node notices if its log was put back to an older copy.
//
// folder_parts.go finds out whether the log and the state in the folder belong to these files.
//
// Both files are replaced as a whole and carry a checksum. A damaged or lost one is an error with
// halt.ErrFolderIncomplete in its chain, never an empty one.
package nodefile
