package job

import (
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

// LeaseCopies executes command.LeaseTransfers: it gives a mover the most urgent copies that are ready and
// that it can make, within the limits. When the lease ends, any mover may lease those that have not been
// reported. The result is a command.Leased.
func LeaseCopies(tx changes.Tx, at kv.Stamp, c *command.LeaseTransfers) ([]byte, error) {
	destinations, expression, err := moverRSEs(tx, at, "lease transfers", c.RseExpression)
	if err != nil {
		return nil, err
	}
	mover, err := transfer.NewMover(c.Mover, expression)
	if err != nil {
		return nil, err
	}
	if err := mover.Remember(tx, at.Time); err != nil {
		return nil, err
	}
	l := copyLease{tx: tx, now: at.Time, mover: mover, limit: jobLimit(c.Limit), looks: copyLooks, names: kv.ScopeNames{}, leased: newLease(at, c.Seconds)}
	if l.leases, err = transfer.NewLeases(tx, at, l.leased.Until, mover); err != nil {
		return nil, err
	}
	if l.level10, err = kv.Reached(tx, kv.Level10); err != nil {
		return nil, err
	}
	if l.withholds, err = withholdsCopies(tx); err != nil {
		return nil, err
	}
	operations, err := transfer.CopyOperations(tx)
	if err != nil {
		return nil, err
	}
	for _, element := range destinations {
		if !element.AvailableWrite || !mover.Uses(element, operations.Write) || len(l.leased.Jobs) == l.limit || l.looks <= 0 {
			continue
		}
		if err := l.leaseAtRSE(element, at.Revision); err != nil {
			return nil, err
		}
	}
	return proto.MarshalOptions{Deterministic: true}.Marshal(l.leased)
}

// copyLooks bounds the scan of the transfer queues by one lease command. It is the maximum number of queued copies
// that the command skips because they may not run yet or the mover cannot make them. At most half of them may be at
// one RSE.
const copyLooks = 2000

type copyLease struct {
	tx     changes.Tx
	now    int64
	mover  *transfer.Mover
	leases *transfer.Leases
	limit  int // maximum number of jobs
	// looks is the number of queued transfers that the command may still examine.
	looks  int
	names  kv.ScopeNames
	leased *command.Leased
	// level10 is set if the cluster has reached feature level 10. From that level on, an RSE's restricted_read and
	// restricted_write attributes also apply to movers that do not declare their schemes, hosts or folders.
	level10 bool
	// withholds is the result of withholdsCopies.
	withholds bool
	// hasRestores is the result of mayHaveRestores for the current RSE.
	hasRestores bool
	// neighbours finds the movers that have a transfer's source or destination in their local folders. It is nil
	// until first needed.
	neighbours *transfer.Neighbours
}

// leaseAtRSE leases queued transfers whose destination is one RSE to the mover. It uses at most half of the
// command's remaining limit on examined transfers. If it skips too many that cannot be leased, it stores its
// position in the queue. The next command of a mover that can reach the same storage resumes there. That position
// is kept while a transfer limit blocks all transfers after it.
func (l *copyLease) leaseAtRSE(element *rse.RSE, lease uint64) error {
	place := scanCursor{key: l.mover.PlaceKey(element.ID)}
	if err := place.load(l.tx, l.now); err != nil {
		return err
	}
	waiting, err := l.leases.WaitingFrom(element, place.after)
	if err != nil {
		return err
	}
	l.hasRestores, err = mayHaveRestores(l.tx, element.ID)
	if err != nil {
		return err
	}

	rest := l.looks / 2
	for len(l.leased.Jobs) < l.limit && l.looks > rest {
		file, found, err := waiting.Next()
		if err != nil {
			return err
		}
		if !found {
			if place.after != nil && waiting.Ended() {
				l.tx.Delete(place.key)
			}
			return nil
		}
		name, err := did.NameOf(l.tx, l.names, file)
		if err != nil {
			return err
		}
		job := &command.Job{Scope: name.Scope, Name: name.Name, Rse: element.Name, Lease: lease}
		given, err := l.suitsMover(element, file, job)
		if given {
			given, err = waiting.Give(file, job)
			l.looks -= l.leases.Compared / replicasPerLook
			l.leases.Compared %= replicasPerLook
		}
		if err != nil {
			return err
		}
		if !given {
			l.looks--
			continue
		}
		l.leased.Jobs = append(l.leased.Jobs, job)
	}
	if l.looks <= rest {
		l.leased.More = true
		place.after = waiting.Place()
		place.toStored(l.now).store(l.tx)
	}
	return nil
}

// RenewLeases executes command.RenewLeases: it extends the leases that the mover still holds. The result
// is a command.Leased that lists them.
func RenewLeases(tx changes.Tx, at kv.Stamp, c *command.RenewLeases) ([]byte, error) {
	if err := authorizeJobs(tx, at, "renew leases", c.Jobs); err != nil {
		return nil, err
	}
	leased := newLease(at, c.Seconds)
	jobs := jobFinder{v: tx}
	for _, job := range c.Jobs {
		r, _, err := jobs.findRequest(job)
		if err != nil {
			return nil, err
		}
		if r == nil || r.Lease != job.Lease {
			continue
		}
		if err := transfer.Edit(tx, r.File, r.RSE, func(r *transfer.Request) { r.Ready, r.Running = leased.Until, true }); err != nil {
			return nil, err
		}
		leased.Jobs = append(leased.Jobs, job)
	}
	return proto.MarshalOptions{Deterministic: true}.Marshal(leased)
}

// jobFinder looks up the transfer request of each job that a mover has leased, and the rules that wait for that
// transfer.
type jobFinder struct {
	v      kv.View
	scopes did.ScopeIDs
	rules  map[uint64]*rule.Rule
}

// loadRule returns a rule, or nil if it no longer exists.
func (j *jobFinder) loadRule(number uint64) (*rule.Rule, error) {
	if r, known := j.rules[number]; known {
		return r, nil
	}
	r, _, err := rule.Load(j.v, number)
	if err != nil {
		return nil, err
	}
	if j.rules == nil {
		j.rules = map[uint64]*rule.Rule{}
	}
	j.rules[number] = r
	return r, nil
}

// findRequest returns the transfer request of a job, and its RSE. It returns nil if the request is gone or was canceled.
func (j *jobFinder) findRequest(job *command.Job) (*transfer.Request, *rse.RSE, error) {
	r, element, err := j.findAnyRequest(job)
	if r != nil && r.IsUnwanted() {
		r = nil
	}
	return r, element, err
}

// findAnyRequest returns the transfer request of a job, and its RSE. Unlike findRequest, it also returns a request
// that was canceled while a mover held its lease.
func (j *jobFinder) findAnyRequest(job *command.Job) (*transfer.Request, *rse.RSE, error) {
	element, err := rse.GetShared(j.v, job.GetRse())
	if command.CodeOf(err) == command.CodeRSENotFound {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	scope, found, err := j.scopes.Find(j.v, job.GetScope())
	if err != nil || !found {
		return nil, nil, err
	}
	r, _, err := transfer.LoadAny(j.v, kv.Ref{Scope: scope, Name: job.GetName()}, element.ID)
	return r, element, err
}
