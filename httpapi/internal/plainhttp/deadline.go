package plainhttp

import "time"

// deadline saves calls to the runtime, which cost as much as a short answer. A deadline in effect
// stays if it ends at most an eighth earlier than the one that is wanted.
type deadline struct {
	set    func(time.Time) error
	effect time.Time
}

// in moves the deadline to the end of a time, or lifts it for 0.
func (d *deadline) in(wait time.Duration) {
	if wait <= 0 {
		d.at(time.Time{})
		return
	}
	d.at(time.Now().Add(wait))
}

// at moves the deadline, or lifts it for the zero time.
func (d *deadline) at(wanted time.Time) {
	if wanted.IsZero() == d.effect.IsZero() {
		early := wanted.Sub(d.effect)
		if early == 0 || early > 0 && early < time.Until(wanted)/8 {
			return
		}
	}
	d.effect = wanted
	_ = d.set(wanted)
}
