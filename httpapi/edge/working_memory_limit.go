package edge

import (
	"context"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/dapple-catalogue/dapple/command"
)

// workingStep is the working memory that a read may hold without a reservation, and the step in which it reserves more.
const workingStep = 256 << 10

// begunWait is how long a read waits for memory if its response has begun, so that a refusal breaks it off.
const begunWait = 5 * time.Minute

// workingBudget bounds the memory that reads hold besides their output, such as the visited datasets of a container.
//
// A read learns its size midway, and reads that wait for each other's memory would never end. So a read takes shared
// memory only if that is free. Otherwise it waits to become the node's one large read, which needs no reservation.
type workingBudget struct {
	shared *pageClass
	large  *semaphore.Weighted
	// Waiting reads keep their slots among the long reads. They may take only some, in total and per account.
	waiting        *semaphore.Weighted
	accountWaiting *Shares
	// largest is the memory beyond which even one read would endanger the node, or 0 if that is unknown.
	largest int64
}

func newWorkingBudget(cfg *Config) *workingBudget {
	reads := int64(cfg.Limits.LongReads)
	return &workingBudget{
		shared: newPageClass(0, cfg.Limits.BodiesInFlight/2), large: semaphore.NewWeighted(1),
		waiting: semaphore.NewWeighted(max(1, reads/2)), accountWaiting: NewShares(max(1, reads/4)), largest: cfg.MemoryLimit * 3 / 8,
	}
}

// workingMemory is the working memory of one read.
type workingMemory struct {
	held     int64
	reserved pagePart
	isLarge  bool
}

// Hold implements kv.Hold.
func (v *QueryView) Hold(bytes int) {
	v.working.held += int64(bytes)
	if bytes > 0 && v.err == nil && v.working.held > workingStep+v.working.reserved.bytes {
		v.err = v.growWorking()
	}
}

func (v *QueryView) growWorking() error {
	m, budget := &v.working, v.req.Node.working
	if budget.largest > 0 && m.held > budget.largest {
		return command.Errorf(command.CodeTooManyItems,
			"the query needs more than %d MiB of memory: ask for its parts, or raise the node's memory limit", budget.largest>>20)
	}
	if m.isLarge {
		return nil
	}
	if more := budget.shared.newPart(v.req.Issuer(), m.held-m.reserved.bytes); more.tryAcquire() {
		more.bytes += m.reserved.bytes
		m.reserved = more
		return nil
	}
	if !budget.large.TryAcquire(1) {
		if err := v.awaitLarge(); err != nil {
			return err
		}
	}
	v.releaseWorking()
	m.isLarge = true
	return nil
}

// awaitLarge waits until the query is the node's large read. It first gives up its turn and the unused memory of its
// page, which small reads need.
func (v *QueryView) awaitLarge() error {
	req, budget, began := v.req, v.req.Node.working, time.Now()
	v.endTurn()
	if req.wanted != nil {
		req.wanted.memory.shrinkTo(max(req.wanted.memory.used, 1))
	}
	defer func() { v.extendDeadline(time.Since(began)) }()
	req.Node.longReads.noteShortage("")
	refusal := OverLimit(limitLongReads, 0, "too many reads of large containers or counts are running; try again later")
	if !budget.accountWaiting.Take(req.Issuer(), 1) {
		return refusal
	}
	defer budget.accountWaiting.Release(req.Issuer(), 1)
	if !budget.waiting.TryAcquire(1) {
		return refusal
	}
	defer budget.waiting.Release(1)
	patience := pageWait
	if v.hasSent {
		patience = begunWait
	}
	waiting, cancel := context.WithTimeoutCause(v.ctx, patience, refusal)
	defer cancel()
	if budget.large.Acquire(waiting, 1) != nil {
		return context.Cause(waiting)
	}
	return nil
}

// releaseWorking gives the query's reservation of working memory back.
func (v *QueryView) releaseWorking() {
	if v == nil {
		return
	}
	v.working.reserved.release(v.working.reserved.bytes)
	if v.working.isLarge {
		v.working.isLarge = false
		v.req.Node.working.large.Release(1)
	}
}
