package nodefile

import "github.com/dapple-catalogue/dapple/internal/pinned"

// The functions in this file take a path, and follow it wherever it leads. A node uses a pinned folder instead.

// SaveIdentity is like SaveIdentityIn for the folder at a path.
func SaveIdentity(dir string, m Identity) error { return SaveIdentityIn(pinned.Unchecked(dir), m) }

// LoadMemory is like LoadMemoryIn for the folder at a path.
func LoadMemory(dir string, expected bool) (*Memory, error) {
	return LoadMemoryIn(pinned.Unchecked(dir), expected)
}
