// Package diskspace determines the size in bytes of the blocks in which statfs(2) reports a file system's space.
package diskspace
