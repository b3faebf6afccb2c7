package changes

import "github.com/dapple-catalogue/dapple/catalogue/kv"

// CompleteFrom returns the log time from which the feed has all events, or 0 if none were trimmed.
func CompleteFrom(v kv.View) (int64, error) {
	f, err := GetFeed(v)
	if err != nil {
		return 0, err
	}
	if f.Through == 0 {
		return 0, nil
	}

	// No trimmed event is later than the oldest one that is kept. Only this bound is known below feature level 20.
	_, latest, err := kv.Clock(v)
	if err != nil {
		return 0, err
	}
	oldest, err := changeAt(v, f.Through+1)
	if err != nil {
		return 0, err
	}
	if oldest != nil {
		latest = oldest.time
	}

	if f.ThroughTime != 0 {
		latest = min(latest, f.ThroughTime)
	}
	return latest + 1, nil
}

// RevisionBefore returns the revision after which all events are from a log time or later.
func RevisionBefore(v kv.View, time int64) (uint64, error) {
	f, err := GetFeed(v)
	if err != nil {
		return 0, err
	}
	newest, _, err := kv.Clock(v)
	if err != nil {
		return 0, err
	}

	return lastOfLeading(v, f.Through, newest, func(c *Record) bool { return c.time < time })
}

// TimeOf returns the log time of the first record that ends at or after a revision, or now if there is none.
func TimeOf(v kv.View, revision uint64, now int64) (int64, error) {
	c, err := changeAt(v, revision)
	if err != nil {
		return 0, err
	}
	if c == nil {
		return now, nil
	}
	return c.time, nil
}
