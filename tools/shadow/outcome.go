package shadow

// Outcome is the result of comparing Rucio's and Dapple's responses to a request that passed through the shadow
// proxy, or the reason why they were not compared.
type Outcome string

// The outcomes. Every request has one of them.
const (
	// Same means that both responses are equal.
	Same Outcome = "same"
	// Known means that the responses differ only in intended ways.
	Known Outcome = "known"
	// Different means that the responses differ in an unexpected way.
	Different Outcome = "different"
	// Passing means a temporary difference: Rucio's and Dapple's responses to a read differed, but were equal when
	// the read was repeated.
	Passing Outcome = "passing"
	// Unanswered means that Dapple did not respond in time.
	Unanswered Outcome = "unanswered"
	// Dropped means that the request was not replayed against Dapple, because the proxy's queue was full.
	Dropped Outcome = "dropped"
	// NoLogin means that the proxy could not log in to Dapple for the account.
	NoLogin Outcome = "no_login"
	// LeftOut means that the request is a write, and was not replayed against Dapple because Config.ReadsOnly is
	// set.
	LeftOut Outcome = "left_out"
	// RucioFailed means that Rucio responded with a server error.
	RucioFailed Outcome = "rucio_failed"
	// NotRucio means that the path is not a route of Rucio.
	NotRucio Outcome = "not_rucio"
	// NotCompared means that a body was too large, had an unknown compression, or was not read to its end.
	NotCompared Outcome = "not_compared"
)

var outcomes = [...]Outcome{
	Same, Known, Different, Passing, Unanswered, Dropped, NoLogin, LeftOut, RucioFailed, NotRucio, NotCompared,
}
