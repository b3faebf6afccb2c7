package core

// RaftLogArgs are the arguments of one of Raft's messages: names, each followed by its value.
type RaftLogArgs []any

// Get returns the argument with the given name of a Raft log message, or nil if there is none.
func (a RaftLogArgs) Get(name string) any {
	for i := 0; i+1 < len(a); i += 2 {
		if a[i] == name {
			return a[i+1]
		}
	}
	return nil
}

// Index returns the argument with the given name of a Raft log message as a Raft log index, or 0 if there is none.
func (a RaftLogArgs) Index(name string) uint64 {
	index, _ := a.Get(name).(uint64)
	return index
}
