package storedpath

// IsSame reports whether two PFNs have the same server and path, however they are spelled.
func IsSame(a, b string) bool { return locationOf(a) == locationOf(b) }
