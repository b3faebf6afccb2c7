package kv

// Uncharged calls read, whose reads of v count against no limit of the running command. The caller must bound them.
func Uncharged(v View, read func() error) error {
	if u, ok := v.(interface{ Uncharged(read func() error) error }); ok {
		return u.Uncharged(read)
	}
	return read()
}
