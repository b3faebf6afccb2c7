package job

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// maxJobs is the maximum number of jobs that one command leases. A higher value delays other commands for
	// longer, because commands are applied one at a time.
	maxJobs = 1000
	// maxLeaseSeconds is the maximum duration of a lease. If a mover dies, its jobs stay locked for this long.
	maxLeaseSeconds = 24 * 60 * 60
	// maxReason is the maximum length of a failure reason, in bytes. The rest is cut off.
	maxReason = 250
)

// jobLimit clamps the number of jobs that a mover requests to the range 1 to maxJobs.
func jobLimit(wanted uint32) int { return int(min(max(wanted, 1), maxJobs)) }

// newLease returns a mover's lease that has no jobs yet. It lasts for the given seconds from the current command's
// log time, at least 1 and at most maxLeaseSeconds.
func newLease(at kv.Stamp, seconds uint32) *command.Leased {
	return &command.Leased{Until: at.Time + int64(min(max(seconds, 1), maxLeaseSeconds))*1_000_000}
}

// jobRSEs returns the RSEs that an expression selects, or all RSEs if it is empty. The order rotates with each
// command, so that the jobs of the first RSEs do not starve those of the others.
func jobRSEs(v kv.View, at kv.Stamp, expression string) ([]*rse.RSE, error) {
	selected, err := rse.ResolveExpression(v, cmp.Or(expression, "*"))
	if err != nil {
		return nil, err
	}
	return rotateRSEs(at, selected), nil
}

// moverRSEs returns the RSEs of an expression at which the issuer may act as the mover, in an order that rotates with
// each command. It also returns an expression that selects only these RSEs.
func moverRSEs(v kv.View, at kv.Stamp, what, expression string) ([]*rse.RSE, string, error) {
	own, limited, err := rse.OfMover(v, at.Issuer, what, expression)
	if err != nil {
		return nil, "", err
	}
	if limited {
		names := make([]string, len(own))
		for i, element := range own {
			names[i] = element.Name
		}
		expression = strings.Join(names, "|")
	}
	return rotateRSEs(at, own), expression, nil
}

func rotateRSEs(at kv.Stamp, selected []*rse.RSE) []*rse.RSE {
	first := int(at.Revision % uint64(len(selected)))
	return slices.Concat(selected[first:], selected[:first])
}

// authorizeJobs returns an error unless the command's issuer may act as the mover at the RSE of every given job.
func authorizeJobs(v kv.View, at kv.Stamp, what string, jobs []*command.Job) error {
	names := make([]string, len(jobs))
	for i, job := range jobs {
		names[i] = job.GetRse()
	}
	return rse.AuthorizeMover(v, at.Issuer, what, names...)
}

// authorizeReports refuses an issuer that is not the mover at the RSEs of all reported jobs.
func authorizeReports(v kv.View, at kv.Stamp, what string, reports []*command.JobReport) error {
	jobs := make([]*command.Job, len(reports))
	for i, report := range reports {
		jobs[i] = report.GetJob()
	}
	return authorizeJobs(v, at, what, jobs)
}

// shortenReason returns the reason of a failure as it is stored: short, and in one line.
func shortenReason(reason string) string {
	reason = strings.Join(strings.FieldsFunc(reason, unicode.IsControl), " ")
	return strings.ToValidUTF8(reason[:min(len(reason), maxReason)], "")
}
