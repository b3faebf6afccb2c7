// Package units is imported by the state machine.
package units

import "time"

// Pause uses the clock.
func Pause() { time.Sleep(time.Second) } // want forbidigo
