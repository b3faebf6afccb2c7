package shadow

// Outcome is the result of a request that passed through the proxy.
type Outcome string

// The outcomes. Every request has one of them.
const (
	// Same says that both answers are the same.
	Same Outcome = "same"
	// Known says that they differ only as they are known to.
	Known Outcome = "known"
	// Different says that they differ otherwise.
	Different Outcome = "different"
	// Passing says that two reads differed, and no longer did when they were repeated.
	Passing Outcome = "passing"
	// Unanswered says that Dapple did not answer in time.
	Unanswered Outcome = "unanswered"
	// Dropped says that too many requests were waiting.
	Dropped Outcome = "dropped"
	// NoLogin says that Dapple has no login for the account.
	NoLogin Outcome = "no_login"
	// LeftOut says that the request writes, and only reads are played.
	LeftOut Outcome = "left_out"
	// RucioFailed says that Rucio itself answered with a server error.
	RucioFailed Outcome = "rucio_failed"
	// NotRucio says that the path is none of Rucio's.
	NotRucio Outcome = "not_rucio"
	// NotCompared says that a body was too large, compressed in an unknown way, or not read to its end.
	NotCompared Outcome = "not_compared"
)

var outcomes = [...]Outcome{
	Same, Known, Different, Passing, Unanswered, Dropped, NoLogin, LeftOut, RucioFailed, NotRucio, NotCompared,
}
