package command

// JobOutcome is the result of a copy or deletion that a mover had leased.
type JobOutcome byte

// The outcomes of copies and deletions. A new one needs a feature level, and a case in job.ReportCopies and in
// job.ReportDeletions.
const (
	// JobDone means that the job succeeded: a copy has reached its destination, or a deletion has removed the
	// replica.
	JobDone JobOutcome = 'D'
	// JobFailed means that the job failed and will be retried later.
	JobFailed JobOutcome = 'F'
	// JobReturned means that the mover gave the job back without attempting it. Another mover may lease it at
	// once.
	JobReturned JobOutcome = 'R'
)

var jobOutcomes = []letterName{{byte(JobDone), "done"}, {byte(JobFailed), "failed"}, {byte(JobReturned), "returned"}}

// ParseJobOutcome reads the API's name of an outcome. It returns false for any other text.
func ParseJobOutcome(text string) (JobOutcome, bool) {
	letter, found := letterOfName(jobOutcomes, text)
	return JobOutcome(letter), found
}
