package kv

// View is a consistent, ordered view of the catalogue's keys. Keys and values are valid until the next call
// (Get) or until visit returns (Scan), and must not be modified. An error is a failure of the store, never
// of the caller's data. A View is not safe for concurrent use.
type View interface {
	Get(key []byte) (value []byte, found bool, err error)
	// Scan visits every key in [low, high) in ascending order until visit returns false or an
	// error. visit may call Get and start another Scan.
	Scan(low, high []byte, visit func(key, value []byte) (more bool, err error)) error
}

// Source scans a key range like View.Scan, but may use other tables of the view, such as an index, to skip
// keys.
type Source = func(v View, low, high []byte, visit func(key, value []byte) (more bool, err error)) error

type followingView interface {
	ScanFrom(source Source, low, high []byte, visit func(key, value []byte) (bool, error)) error
}

// ScanFrom scans the keys in [low, high) by calling source, a scan function that may consult an index to skip
// keys. If v tracks scan positions for pagination, it sees a single Scan of that range, and not the reads of the
// index.
func ScanFrom(v View, source Source, low, high []byte, visit func(key, value []byte) (more bool, err error)) error {
	if f, ok := v.(followingView); ok {
		return f.ScanFrom(source, low, high, visit)
	}
	return source(v, low, high, visit)
}

// Writer is a View with writes, which its later reads see. They cannot fail, because the state machine
// buffers them. Key and value are copied.
type Writer interface {
	View
	Put(key, value []byte)
	Delete(key []byte)
}

// Stamp identifies a command. The state machine sets it, and it is the same on every node.
type Stamp struct {
	// Revision is the revision of the command's first event; each further event adds one. Records store
	// the revision that last changed them as their version.
	Revision uint64
	// Time is the log time in microseconds since 1970-01-01 UTC. It increases with every entry.
	Time int64
	// Issuer is the account on whose behalf the command runs, or "" for the cluster itself.
	Issuer string
}
