package plainhttp

import "time"

// deadline is a connection's deadline that skips small updates, because each update costs as much as sending a
// short response. It keeps the current deadline if that is earlier than the wanted one by less than an eighth of
// the timeout.
type deadline struct {
	set     func(time.Time) error
	current time.Time
}

// setTimeout sets the deadline to wait from now, or clears it if wait is not positive.
func (d *deadline) setTimeout(wait time.Duration) {
	if wait <= 0 {
		d.setTime(time.Time{})
		return
	}
	d.setTime(time.Now().Add(wait))
}

// setTime sets the deadline, or clears it for the zero time.
func (d *deadline) setTime(wanted time.Time) {
	if wanted.IsZero() == d.current.IsZero() {
		early := wanted.Sub(d.current)
		if early == 0 || early > 0 && early < time.Until(wanted)/8 {
			return
		}
	}
	d.current = wanted
	_ = d.set(wanted)
}
