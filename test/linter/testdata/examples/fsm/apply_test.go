package fsm

import (
	"testing"
	"time"
)

func TestClock(t *testing.T) { t.Log(time.Now()) }
