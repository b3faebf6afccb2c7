package conformance

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"
)

// Rucio's necromancer gives up files whose last copy was declared bad. Dapple does so after a grace time, so a step that
// the necromancer came before is played after that time.

// graceTime is the address of the cluster's setting.
const graceTime = "/cluster/settings/lost-grace"

// necromancerPatience bounds the wait for the leader, which looks at intervals.
const necromancerPatience = 2 * time.Minute

// RaiseTheDead makes the player end Dapple's grace time at each step where Rucio's necromancer ran.
func (p *Player) RaiseTheDead() { p.necromancer = p.endGraceTime }

// endGraceTime lets the leader give up what it would give up after the grace time. A file of its own, declared bad
// last, shows when that is done.
func (p *Player) endGraceTime(ctx context.Context) error {
	p.ended++
	name, rse := fmt.Sprintf("sentinel%d", p.ended), fmt.Sprintf("NECROMANCER%d", p.ended)
	file := map[string]any{"scope": "necromancer", "name": name, "bytes": 1}
	replica := map[string]any{"scope": "necromancer", "name": name, "rse": rse}
	if p.ended == 1 {
		if err := p.must(ctx, http.MethodPost, "/accounts/root/scopes/necromancer", nil); err != nil {
			return err
		}
	}
	for _, step := range []struct {
		method, path string
		body         any
	}{
		{http.MethodPost, "/rses/" + rse, map[string]any{}},
		{http.MethodPost, "/replicas", map[string]any{"rse": rse, "files": []any{file}}},
		{http.MethodPost, "/replicas/bad", map[string]any{"replicas": []any{replica}, "reason": "the last one"}},
		{http.MethodPut, graceTime, map[string]any{"value": "0s"}},
	} {
		if err := p.must(ctx, step.method, step.path, step.body); err != nil {
			return err
		}
	}
	if err := p.awaitLoss(ctx, rse); err != nil {
		return err
	}
	if err := p.must(ctx, http.MethodDelete, graceTime, nil); err != nil {
		return err
	}
	if err := p.must(ctx, http.MethodDelete, "/replicas", map[string]any{"rse": rse, "files": []any{file}}); err != nil {
		return err
	}
	return p.must(ctx, http.MethodDelete, "/rses/"+rse, nil)
}

// awaitLoss waits until the only file at an RSE is lost.
func (p *Player) awaitLoss(ctx context.Context, rse string) error {
	ctx, cancel := context.WithTimeout(ctx, necromancerPatience)
	defer cancel()
	for {
		got, err := p.asRoot(ctx, http.MethodGet, "/replicas/bad/states?state=L&rse="+rse, nil)
		if err != nil || len(got.body) > 0 {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(20 * time.Millisecond):
		}
	}
}

func (p *Player) must(ctx context.Context, method, path string, body any) error {
	got, err := p.asRoot(ctx, method, path, body)
	if err == nil && got.status/100 != 2 {
		err = fmt.Errorf("%s %s: %d %.200s", method, path, got.status, got.body)
	}
	return err
}

func (p *Player) asRoot(ctx context.Context, method, path string, body any) (*answer, error) {
	token, err := p.token(ctx, p.root)
	if err != nil {
		return nil, err
	}
	var b []byte
	if body != nil {
		if b, err = json.Marshal(body); err != nil {
			return nil, err
		}
	}
	return p.send(ctx, p.nextBase(), method, path, http.Header{"X-Rucio-Auth-Token": {token}}, b)
}
