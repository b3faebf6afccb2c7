package overload

import "time"

const (
	// Response times are measured in windows of windowLength, separately for small and large commands. A
	// window is slow if its fastest response of either kind took at least slowResponse, and at least slowRatio
	// times the baseline, the fastest recent response. The ratio allows for distant sites and slow disks,
	// where every response takes long. If the fastest response took alwaysSlow, the window is slow whatever
	// the baseline.
	windowLength = 100 * time.Millisecond
	slowResponse = 10 * time.Millisecond
	slowRatio    = 4
	alwaysSlow   = 500 * time.Millisecond
	// baselineTime is the minimum lifetime of a baseline, the fastest recent response time; the maximum is twice as
	// long. While many commands are pending, the baseline is kept longer.
	baselineTime = time.Minute
	// overloadWindows is the number of consecutive slow windows, each shorter than calmTime, after which
	// the limiter engages. A higher value rides out longer bursts and disk stalls, but reacts later to
	// real overload.
	overloadWindows = 5
	// After a measurement window with slow responses, the limit on pending commands is multiplied by
	// decreaseFactor. After any other window, it grows by increaseCommands and increaseBytes.
	decreaseFactor   = 0.8
	increaseCommands = 16
	increaseBytes    = 48 << 10
	// calmTime is the time without a slow window or a refusal after which the limiter disengages.
	calmTime = time.Second
	// The limit on pending commands never falls below minCommands and minBytes, which keep the Raft log busy. It
	// also always admits minAnySize commands of any size, because large ones are slow without any overload.
	minCommands = 128
	minBytes    = 384 << 10
	minAnySize  = 6
)

// Load is a number of commands and their size.
type Load struct{ Commands, Bytes int }

// Plus returns the sum of two loads.
func (l Load) Plus(m Load) Load { return Load{l.Commands + m.Commands, l.Bytes + m.Bytes} }

func (l Load) decreased() Load {
	return Load{
		Commands: max(int(decreaseFactor*float64(l.Commands)), minCommands),
		Bytes:    max(int(decreaseFactor*float64(l.Bytes)), minBytes),
	}
}

// reachesLimit reports whether this load has reached a limit, so that no further command fits.
func (l Load) reachesLimit(limit Load) bool {
	return l.Commands >= limit.Commands || (l.Commands >= minAnySize && l.Bytes >= limit.Bytes)
}

// limiter bounds the pending commands of this node's own clients, so that under overload the
// accepted ones still finish quickly. Commands beyond those that keep the log busy delay every
// response and speed up few.
//
// The limit moves by additive increase and multiplicative decrease, like the congestion window of
// TCP (Chiu and Jain, Analysis of the increase and decrease algorithms for congestion avoidance,
// 1989).
type limiter struct {
	limit   Load      // maximum pending load; enforced until calmTime passes without a sign of overload
	engaged time.Time // when the limiter last engaged, lowered the limit or refused a command

	windowStart time.Time
	slowWindows int // number of consecutive measurement windows (windowLength) with slow responses

	baselineStart time.Time
	small, large  latencies // measured separately, because small and large commands have separate queues
}

// latencies tracks the fastest response times of commands.
type latencies struct {
	fastestInWindow time.Duration // fastest response in the current measurement window; 0 for none yet
	// baseline and previousBaseline are the fastest responses in the current and the previous period of at least
	// baselineTime, or 0 for none. Other responses are compared with them to detect overload.
	baseline, previousBaseline time.Duration
}

func (p *latencies) isSlow() bool {
	return p.fastestInWindow >= min(max(slowResponse, slowRatio*shorterOf(p.previousBaseline, p.baseline)), alwaysSlow)
}

// recordResponse records the response time of a small or a large command, and adjusts the limit. pending is the
// load of this node's own clients. Slow responses engage the limiter only if pending is at least twice the
// minimum limit, and keep it engaged only if pending is at least that minimum.
func (l *limiter) recordResponse(now time.Time, took time.Duration, large bool, pending Load) {
	of := &l.small
	if large {
		of = &l.large
	}
	minimum := Load{minCommands, minBytes}
	l.rotateBaselines(now, pending.reachesLimit(minimum))
	of.baseline = shorterOf(of.baseline, took)
	of.fastestInWindow = shorterOf(of.fastestInWindow, took)
	length := now.Sub(l.windowStart)
	if length < windowLength {
		return
	}
	slow := l.small.isSlow() || l.large.isSlow()
	l.windowStart, l.small.fastestInWindow, l.large.fastestInWindow = now, 0, 0
	switch {
	case !slow:
		l.slowWindows = 0
	case length >= calmTime:
		l.slowWindows = 1
	default:
		l.slowWindows++
	}
	switch {
	case l.isEngaged(now) && slow:
		l.limit = l.limit.decreased()
		if pending.reachesLimit(minimum) {
			l.engaged = now
		}
	case l.isEngaged(now):
		l.limit = l.limit.Plus(Load{increaseCommands, increaseBytes})
	case l.slowWindows >= overloadWindows && pending.reachesLimit(minimum.Plus(minimum)):
		l.limit, l.engaged = pending.decreased(), now
	}
}

// rotateBaselines starts a new measurement of the fastest response times once baselineTime has passed. If much
// is set, many commands are pending, and it keeps the old times, because all new responses may include time in
// the queue.
func (l *limiter) rotateBaselines(now time.Time, much bool) {
	age := now.Sub(l.baselineStart)
	if much || l.isEngaged(now) || age < baselineTime {
		return
	}
	l.baselineStart = now
	for _, p := range []*latencies{&l.small, &l.large} {
		p.previousBaseline, p.baseline = p.baseline, 0
		if age >= 2*baselineTime {
			p.previousBaseline = 0
		}
	}
}

// shorterOf returns the smaller of two times, of which 0 means none.
func shorterOf(a, b time.Duration) time.Duration {
	if a == 0 || (b > 0 && b < a) {
		return b
	}
	return a
}

// refusesCommand reports whether the limiter is active, and the pending commands plus the request bodies still
// being read have reached its limit. A refusal prolongs the limiting only if enough commands are pending: bodies
// are no sign of overload, because a slow client may take any time to send one.
func (l *limiter) refusesCommand(now time.Time, commands, bodies Load) bool {
	if !l.isEngaged(now) || !commands.Plus(bodies).reachesLimit(l.limit) {
		return false
	}
	if commands.Commands >= minAnySize {
		l.engaged = now
	}
	return true
}

func (l *limiter) isEngaged(now time.Time) bool { return now.Sub(l.engaged) < calmTime }

// disengage lifts the limit. Call it when slow responses had a cause other than overload.
func (l *limiter) disengage() { l.engaged, l.slowWindows = time.Time{}, 0 }
