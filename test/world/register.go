package world

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"
)

// Registers are values that all users write. The last one is a setting of the cluster, and the others
// are metadata of datasets.
const (
	registerCount   = 4
	settingRegister = registerCount - 1
	// settingName is a setting that the leader reads all the time. Its values are too long to matter in a run.
	settingName = "remove-dead-after"
)

// access is a write of a value to a register, or a read, whose value is "".
type access struct {
	register int
	value    string
}

// registers are independent of each other, and empty at the beginning. The output of a read is what it has found.
var registers = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		parts := make([][]porcupine.Operation, registerCount)
		for _, o := range history {
			register := o.Input.(access).register
			parts[register] = append(parts[register], o)
		}
		return parts
	},
	Init: func() any { return "" },
	Step: func(state, input, output any) (bool, any) {
		if value := input.(access).value; value != "" {
			return true, value
		}
		return output == state, state
	},
}

// history has all accesses, with the times between which they took effect.
type history struct {
	mu  sync.Mutex
	all []porcupine.Operation
}

func (h *history) add(client int, input access, output string, from, to int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.all = append(h.all, porcupine.Operation{ClientId: client, Input: input, Output: output, Call: from, Return: to})
}

func (h *history) linearizable() bool { return porcupine.CheckOperations(registers, h.all) }

func registerPath(register int) string { return fmt.Sprintf("/dids/%s/register%d", scope, register) }

func readRequest(register int) request {
	path := registerPath(register) + "/meta"
	if register == settingRegister {
		path = "/cluster/settings/" + settingName
	}
	return request{method: http.MethodGet, path: path}
}

func writeRequest(register int, value string) request {
	if register == settingRegister {
		return request{method: http.MethodPut, path: "/cluster/settings/" + settingName, body: map[string]any{"value": value}}
	}
	return post(registerPath(register)+"/meta", map[string]any{"meta": map[string]any{"project": value}})
}

// access writes or reads a register.
func (u *user) access() {
	register, from := u.rand.IntN(registerCount), time.Now().UnixNano()
	if u.rand.IntN(2) == 0 {
		u.writes++
		value := fmt.Sprintf("%dh%ds", u.number+1, u.writes)
		a, err := u.send(u.node(), writeRequest(register, value))
		switch outcomeOf(a, err) {
		case done:
			u.world.history.add(u.number, access{register, value}, "", from, time.Now().UnixNano())
		case unknown:
			u.world.history.add(u.number, access{register, value}, "", from, math.MaxInt64)
		case refused:
			u.world.fail("answer", "a write of register %d is refused with %d %s", register, a.status, a.body)
		}
		return
	}
	u.readRegister(u.node(), register)
}

// readRegister reads a register at a node. It shows at least what any client had seen before.
func (u *user) readRegister(m *member, register int) {
	from, least := time.Now().UnixNano(), u.world.newest.Load()
	a, err := u.send(m, readRequest(register))
	if outcome := outcomeOf(a, err); outcome != done {
		if outcome == refused {
			u.world.fail("answer", "a read of register %d at %s is refused with %d %s", register, m.name, a.status, a.body)
		}
		return
	}
	if a.index() < least {
		u.world.fail("stale read", "a default read at %s shows index %d after an answer with %d", m.name, a.index(), least)
	}
	var found struct {
		Project string
		Setting string `json:"remove-dead-after"`
	}
	if err := json.Unmarshal(a.body, &found); err != nil {
		u.world.fail("answer", "a read of register %d: %v", register, err)
	}
	u.world.history.add(u.number, access{register, ""}, found.Project+found.Setting, from, time.Now().UnixNano())
}

// witness reads registers at one node until stop is closed. Users who go from node to node are soon all held up by a leader
// that is cut off, and no user is left to notice that it answers.
func (u *user) witness(m *member, stop <-chan struct{}) {
	for pass(stop, upTo(u.rand, u.world.stretch(400*time.Millisecond))) {
		u.readRegister(m, u.rand.IntN(registerCount))
	}
}
