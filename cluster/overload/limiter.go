package overload

import "time"

const (
	// Answers are measured in windows of windowLength. A window is slow if even the fastest answer to small
	// commands, or to large ones, took slowAnswer or more, and slowRatio times their baseline: between far
	// sites or on slow disks every answer takes long. An answer of alwaysSlow is slow with any baseline.
	windowLength = 100 * time.Millisecond
	slowAnswer   = 10 * time.Millisecond
	slowRatio    = 4
	alwaysSlow   = 500 * time.Millisecond
	// baselineTime is the minimum lifetime of a baseline; the maximum is twice as long. While many
	// commands are pending, the baseline is kept longer.
	baselineTime = time.Minute
	// overloadWindows is the number of consecutive slow windows, each shorter than calmTime, after which
	// the limiter engages. A higher value rides out longer bursts and disk stalls, but reacts later to
	// real overload.
	overloadWindows = 5
	// A slow window multiplies the limit by decreaseFactor. Any other window adds increaseCommands
	// and increaseBytes.
	decreaseFactor   = 0.8
	increaseCommands = 16
	increaseBytes    = 48 << 10
	// calmTime without a slow window or a refusal disengages the limiter.
	calmTime = time.Second
	// The limit never falls below minCommands and minBytes, which keep the log busy, nor below
	// minAnySize commands of any size: large ones are slow without any overload.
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

// reaches reports whether a limit leaves no room for another command beside this load.
func (l Load) reaches(limit Load) bool {
	return l.Commands >= limit.Commands || (l.Commands >= minAnySize && l.Bytes >= limit.Bytes)
}

// limiter bounds the pending commands of this node's own clients, so that under overload the
// accepted ones are still answered soon. Commands beyond those that keep the log busy delay every
// answer and speed up few.
//
// The limit moves by additive increase and multiplicative decrease, like the congestion window of
// TCP (Chiu and Jain, Analysis of the increase and decrease algorithms for congestion avoidance,
// 1989).
type limiter struct {
	limit   Load      // counts until calmTime after engaged
	engaged time.Time // when the limit last began, decreased or refused a command

	windowStart time.Time
	slowWindows int // consecutive ones

	baselineStart time.Time
	small, large  pace // of small and large commands, which do not wait for each other
}

// pace tracks the fastest response times of commands.
type pace struct {
	fastestInWindow            time.Duration // 0 if there was no answer yet
	baseline, previousBaseline time.Duration // the fastest answer of this period and of the one before; 0 for none
}

func (p *pace) isSlow() bool {
	return p.fastestInWindow >= min(max(slowAnswer, slowRatio*faster(p.previousBaseline, p.baseline)), alwaysSlow)
}

// answered measures an answer to small or large commands that took that long. pending is what this node's clients have
// pending: below the minimum they have no part in an overload, and below twice as much they do not
// engage the limiter.
func (l *limiter) answered(now time.Time, took time.Duration, large bool, pending Load) {
	of := &l.small
	if large {
		of = &l.large
	}
	minimum := Load{minCommands, minBytes}
	l.learn(now, pending.reaches(minimum))
	of.baseline = faster(of.baseline, took)
	of.fastestInWindow = faster(of.fastestInWindow, took)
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
		if pending.reaches(minimum) {
			l.engaged = now
		}
	case l.isEngaged(now):
		l.limit = l.limit.Plus(Load{increaseCommands, increaseBytes})
	case l.slowWindows >= overloadWindows && pending.reaches(minimum.Plus(minimum)):
		l.limit, l.engaged = pending.decreased(), now
	}
}

// learn begins a new period of the baselines when it is time. While much is pending none is forgotten, because every
// answer may have waited.
func (l *limiter) learn(now time.Time, much bool) {
	age := now.Sub(l.baselineStart)
	if much || l.isEngaged(now) || age < baselineTime {
		return
	}
	l.baselineStart = now
	for _, p := range []*pace{&l.small, &l.large} {
		p.previousBaseline, p.baseline = p.baseline, 0
		if age >= 2*baselineTime {
			p.previousBaseline = 0
		}
	}
}

// faster returns the smaller of two times, of which 0 means none.
func faster(a, b time.Duration) time.Duration {
	if a == 0 || (b > 0 && b < a) {
		return b
	}
	return a
}

// refuses reports whether the limit leaves no room for another command beside the pending commands
// and the pending bodies of requests. Only pending commands prolong the limit: their answers end
// it, while a body may take any time to arrive.
func (l *limiter) refuses(now time.Time, commands, bodies Load) bool {
	if !l.isEngaged(now) || !commands.Plus(bodies).reaches(l.limit) {
		return false
	}
	if commands.Commands >= minAnySize {
		l.engaged = now
	}
	return true
}

func (l *limiter) isEngaged(now time.Time) bool { return now.Sub(l.engaged) < calmTime }

// disengage ends the limit, because answers were slow for another reason than overload.
func (l *limiter) disengage() { l.engaged, l.slowWindows = time.Time{}, 0 }
