package fsm

import (
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

func TestSlowCommandsPauseOrdinaryAccounts(t *testing.T) {
	cfg := testConfig(vfs.NewMem())
	cfg.extra = append(cfg.extra, ownCommand(typeGreedy, func(m *Machine, _ kv.Stamp, _ *command.TermStart) ([]byte, error) {
		time.Sleep(60 * time.Millisecond)
		return nil, kv.Spend(m.overlay, 20_000)
	}))
	s := fillWorstStore(t, mustOpen(t, cfg))
	s.do(command.TypeAddAccount, &command.AddAccount{Name: "eve", Type: "USER"})
	for issuer, paused := range map[string]bool{"eve": true, "root": false} {
		began := time.Now()
		require.Equal(t, command.CodeOK, s.as(issuer, typeGreedy, &command.TermStart{}).Code)
		require.Equal(t, paused, s.m.Pace().PausedUntil(issuer).Sub(began) >= 180*time.Millisecond, issuer)
	}
}
