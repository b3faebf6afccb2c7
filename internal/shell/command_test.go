package shell

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCommandQuotesEachValue(t *testing.T) {
	for want, got := range map[string]string{
		`dapple verify --rses B 'lab:R&D (1).txt'`: Command("dapple verify --rses %s %s", "B", "lab:R&D (1).txt"),
		`dapple rule add lab:a 2 '*\A' --wait`:     Command("dapple rule add %s %s %s --wait", "lab:a", 2, `*\A`),
		`dapple rse attribute A 'a b'='c d'x`:      Command("dapple rse attribute A %s=%sx", "a b", "c d"),
		`dapple mover --folder '/a  b' --once`:     Command("dapple mover %s --once", []string{"--folder", "/a  b"}),
		`dapple mover --once`:                      Command("dapple mover %s --once", []string(nil)),
		`dapple did meta lab:%s ''`:                Command("dapple did meta %s %s", "lab:%s", ""),
		`dapple verify $'lab:\342\200\256a'`:       Command("dapple verify %s", "lab:\u202ea"),
	} {
		assert.Equal(t, want, got)
	}
}

func TestCommandNeverTurnsANameIntoAPattern(t *testing.T) {
	for want, got := range map[string]string{
		`dapple trash restore 'lab:a b'`: Command("dapple trash restore %s", Entry{"lab:a b", 7}),
		`dapple trash restore 7 lab:b`:   Command("dapple trash restore %s", []Entry{{"lab:2*3", 7}, {"lab:b", 8}}),
		`dapple trash restore ID`:        Command("dapple trash restore %s", Entry{File: "lab:a*"}),
		`dapple trash empty ID`:          Command("dapple trash empty %s", "lab:a*"),
		`dapple trash empty 'lab:a*'`:    Command("dapple trash empty %s", Pattern("lab:a*")),
		`dapple trash list --rse '*'`:    Command("dapple trash list --rse %s", "*"),
		`dapple did meta 'lab:a*'`:       Command("dapple did meta %s", "lab:a*"),
	} {
		assert.Equal(t, want, got)
	}
}
