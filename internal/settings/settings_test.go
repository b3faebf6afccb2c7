package settings

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

type limits struct {
	Size  int           `name:"size" shared:"" default:"7"`
	Wait  time.Duration `name:"wait" shared:"" default:"2m"`
	Room  int64         `name:"room" default:"auto"`
	Pause time.Duration `name:"pause" shared:""`
}

type config struct {
	Limits limits            `embed:""`
	Other  limits            // is not part of the settings
	Names  []string          `name:"names" shared:""`
	From   map[string]string `name:"from" shared:""`
	On     bool              `name:"on" shared:""`
}

func TestDefaults(t *testing.T) {
	one, two := limits{Room: -1}, limits{Size: 1, Wait: -1, Pause: 3}
	SetDefaults(&one, &two)
	require.Equal(t, limits{Size: 7, Wait: 2 * time.Minute, Room: -1}, one)
	require.Equal(t, limits{Size: 1, Wait: 2 * time.Minute, Pause: 3}, two)
}

// A default is "", also if versions have different ones. The order of lists does not count.
func TestShared(t *testing.T) {
	c := config{Names: []string{"b", "a"}, From: map[string]string{"y": "2,1", "x": "3"}, On: true}
	require.Equal(t, map[string]string{
		"size": "0", "wait": "0s", "pause": "", "names": "a,b", "from": "x=3;y=1,2", "on": "true",
	}, Shared(c))
	SetDefaults(&c.Limits)
	c.Limits.Pause, c.Names, c.On = time.Second, nil, false
	require.Equal(t, map[string]string{"size": "", "wait": "", "pause": "1s", "names": "", "from": "x=3;y=1,2", "on": ""}, Shared(c))
}
