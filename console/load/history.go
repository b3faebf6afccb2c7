package load

import (
	"slices"
	"sync"
	"time"
)

const (
	// Interval is the time between two samples of the last hour. A shorter interval shows shorter peaks,
	// and makes the page larger.
	Interval = 10 * time.Second
	// dayInterval is the time between two samples in the history of the last day.
	dayInterval = 5 * time.Minute
)

// History keeps the load measurements of the last hour and of the last day, for the web console. The zero value is
// ready, and safe for concurrent use.
type History struct {
	mu        sync.Mutex
	hour, day []Sample
	added     int
}

// Add stores a sample. Call it once per Interval. The history of the day has fewer samples, and each keeps the worst
// lag, queue length and free disk space of its interval, so that no peak is hidden.
func (h *History) Add(s Sample) {
	const step = int(dayInterval / Interval)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.hour = appendBounded(h.hour, s, int(time.Hour/Interval))
	if h.added%step == 0 {
		for _, earlier := range h.hour[max(len(h.hour)-step, 0):] {
			s.Lag, s.Queue = max(s.Lag, earlier.Lag), max(s.Queue, earlier.Queue)
			if earlier.Disk > 0 {
				s.Disk = min(s.Disk, earlier.Disk)
			}
		}
		h.day = appendBounded(h.day, s, int(24*time.Hour/dayInterval))
	}
	h.added++
}

func appendBounded(samples []Sample, s Sample, most int) []Sample {
	if len(samples) == most {
		samples = slices.Delete(samples, 0, 1)
	}
	return append(samples, s)
}

// Hour returns a copy of the samples of the last hour, the oldest first.
func (h *History) Hour() []Sample {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.hour)
}

// Day returns a copy of the samples of the last day, the oldest first.
func (h *History) Day() []Sample {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.day)
}
