package attention

// Severity is the urgency with which a state of a replica, a rule or a member needs attention. It gives the state the
// same colour on the command line and in the web console.
type Severity string

// The levels of urgency of a state. Each value is also the name of the colour in which the web console shows it.
const (
	None    Severity = "plain" // the state is not recognized, so it gets no colour
	Good    Severity = "good"
	Pending Severity = "busy" // in progress, or waiting for a decision
	Bad     Severity = "bad"
)

// SeverityOf returns the severity of a state, by the name that the API gives it.
func SeverityOf(state string) Severity {
	switch state {
	case "OK", "AVAILABLE", "ACTIVE", "RECOVERED", "DONE", "voter":
		return Good
	case "REPLICATING", "COPYING", "INJECT", "WAITING_APPROVAL", "SUSPICIOUS", "TEMPORARY_UNAVAILABLE", "BEING_DELETED", "learner":
		return Pending
	case "STUCK", "SUSPENDED", "BAD", "LOST", "UNAVAILABLE", "FAILED":
		return Bad
	}
	return None
}
