package job

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/command"
)

// arrivals collects the file copies that movers have reported as complete, grouped by destination RSE. The new
// replicas become available and count as verified. It is used from feature level 10 on.
type arrivals []arrivalsAt

type arrivalsAt struct {
	element *rse.RSE
	reports []*command.JobReport
}

func checksumsOf(report *command.JobReport) did.Checksums {
	return did.Checksums{Adler32: report.GetAdler32(), MD5: report.GetMd5(), SHA256: report.GetSha256()}
}

// checkChecksums refuses reports with malformed checksums.
func checkChecksums(reports []*command.JobReport) error {
	for _, r := range reports {
		f := &command.NewFile{Scope: r.GetJob().GetScope(), Name: r.GetJob().GetName(), Adler32: r.GetAdler32(), Md5: r.GetMd5(), Sha256: r.GetSha256()}
		if err := names.CheckChecksums(f); err != nil {
			return err
		}
	}
	return nil
}

// failIfContradicted turns the report of a completed copy into a failure if its checksum differs from the catalogue's,
// or if it lacks a SHA-256 that is the file's only checksum. Otherwise it returns the report unchanged. The file may
// have received its first checksum while the copy was running.
func failIfContradicted(v kv.View, file kv.Ref, report *command.JobReport) (*command.JobReport, error) {
	if command.JobOutcome(report.Outcome) != command.JobDone {
		return report, nil
	}
	sums := checksumsOf(report)
	level13, err := kv.Reached(v, kv.Level13)
	if err != nil {
		return report, err
	}
	if !level13 && sums == (did.Checksums{}) {
		return report, nil
	}

	d, err := did.MustLoad(v, file)
	if err != nil {
		return nil, err
	}
	failed := &command.JobReport{Job: report.Job, Outcome: uint32(command.JobFailed)}
	switch {
	case sums.Contradict(d):
		failed.Reason = "the copy has another checksum than the catalogue"
	case d.HasOnlySHA256() && sums.SHA256 == "":
		failed.Reason = "the mover has not compared the file's SHA-256"
	default:
		return report, nil
	}
	return failed, nil
}

func (a *arrivals) add(element *rse.RSE, report *command.JobReport) {
	i := slices.IndexFunc(*a, func(at arrivalsAt) bool { return at.element.ID == element.ID })
	if i < 0 {
		i = len(*a)
		*a = append(*a, arrivalsAt{element: element})
	}
	(*a)[i].reports = append((*a)[i].reports, report)
}

func (a arrivals) write(tx changes.Tx, at kv.Stamp) error {
	for _, one := range a {
		edits := catalogue.NewReplicaEdits(tx, at)
		for _, report := range one.reports {
			r, found, err := edits.Find(one.element, report.Job.Scope, report.Job.Name)
			if err != nil {
				return err
			}
			// Skip the report if the replica is gone, or if an earlier report in this command has given the
			// file a different checksum.
			if !found || checksumsOf(report).Contradict(r.File()) {
				continue
			}
			reading, err := readingOf(tx, at, report, r)
			if err != nil {
				return err
			}
			edits.Verify(r, reading)
			if err := noteArrivalCheck(tx, one.element, r, report); err != nil {
				return err
			}
		}
		if err := edits.Write(tx); err != nil {
			return err
		}
	}
	return nil
}

// noteArrivalCheck records whether the own checksum of a copy on a tape was compared with its file's. A purge may rely on
// that alone, so without it the new replica is not verified.
func noteArrivalCheck(v kv.View, element *rse.RSE, r catalogue.EditedReplica, report *command.JobReport) error {
	records, err := did.RecordsArrivalChecks(v, element)
	if err != nil {
		return err
	}
	if !records {
		return nil
	}

	isOwnChecksum := report.Confirmed || did.IsWrittenByMovers(element)
	r.Replica.ArrivedIntact = isOwnChecksum && checksumsOf(report).SharesKindWith(r.File())
	if !r.Replica.ArrivedIntact {
		r.Replica.Verified = 0
	}
	return nil
}

// readingOf returns the evidence (checksums and origin) that a completed copy gives about the new replica. The
// new replica is trusted only as much as its source. If the report has a checksum that the catalogue knows, and
// the reporter is also a mover of the source RSE, the copy verifies the source replica too.
func readingOf(v kv.View, at kv.Stamp, report *command.JobReport, r catalogue.EditedReplica) (*custody.Reading, error) {
	reading := &custody.Reading{Checksums: checksumsOf(report)}
	source, err := rse.GetShared(v, report.Source)
	if command.CodeOf(err) == command.CodeRSENotFound {
		source, err = &rse.RSE{}, nil
	}
	if err != nil {
		return nil, err
	}
	reporter := at.Issuer
	if level11, err := kv.Reached(v, kv.Level11); err != nil {
		return nil, err
	} else if !level11 && !r.File().HasChecksum() {
		// The catalogue has no checksum for this file yet. Normally only the mover at the RSE of the file's oldest
		// replica may supply one. Below feature level 11, the mover at the copy's destination may too, so clear the
		// reporting account, which skips the check of who reports.
		reporter = ""
	}
	if err := reading.NoteOrigin(v, reporter, source.ID, r.File()); err != nil {
		return nil, err
	}
	i, found := r.File().Replica(source.ID)
	if !found || source.ID == r.Replica.RSE {
		return reading, nil
	}
	from := &r.File().Replicas[i]
	checked := reading.Checksums != did.Checksums{} && reading.Shows(r.File(), from)
	reading.Secondhand = from.Adopted || from.Changed || from.Claimant != 0
	reading.Compared = !reading.Secondhand
	// The copy verifies its source replica only if a checksum was compared, and the source is usable and cannot
	// have changed during the copy.
	if !checked || !from.IsSource() || from.Changed || from.Updated > r.Replica.Updated {
		return reading, nil
	}
	weak, err := reading.IsWeak(v, r.File())
	if err != nil {
		return nil, err
	}
	if weak {
		return reading, nil
	}
	mover, err := account.MayMove(v, at.Issuer, source)
	if mover {
		err = from.KeepArrivalCheck(v, source)
		from.Verified = at.Time
	}
	return reading, err
}
