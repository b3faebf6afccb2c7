// Package damage declares replicas bad automatically: those that a mover has read and found damaged,
// and those that were reported as suspicious often enough. Rules then copy the files again (package
// rule).
//
// The only readable copy of a file is never declared bad. The declarations per RSE and hour are
// limited, because a storage that seems to have only damaged files is more likely to be broken itself.
package damage
