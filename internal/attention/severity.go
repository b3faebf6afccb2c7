package attention

// This file ranks states of replicas, rules and members by how urgently they need attention,
// so that the command line and the web console give them the same colour.

// Severity is the urgency with which a state needs attention.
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
