package node

import "errors"

// ErrSettings is in the chain of an error that a setting causes: the node cannot run until it is corrected.
var ErrSettings = errors.New("a setting is wrong")

// wrongSetting adds ErrSettings to the chain of an error, without changing the error's text.
type wrongSetting struct{ error }

// markWrongSetting adds ErrSettings to the chain of an error. It returns nil for nil.
func markWrongSetting(err error) error {
	if err == nil {
		return nil
	}
	return wrongSetting{err}
}

// Unwrap implements the chain of errors.
func (w wrongSetting) Unwrap() error { return w.error }

func (wrongSetting) Is(target error) bool { return target == ErrSettings }
