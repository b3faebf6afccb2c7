package apicheck

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/dapple-catalogue/dapple/client"
)

func TestEachExceptionChangesOneKindOfResponse(t *testing.T) {
	const none = Exception(-1)
	for name, c := range map[string]struct {
		err       error
		isRefusal bool
		changedBy Exception
	}{
		"success":         {nil, false, none},
		"no response":     {errors.New("connection refused"), false, none},
		"missing":         {fmt.Errorf("GET /x: %w", &client.Error{Status: 404}), true, none},
		"conflict":        {&client.Error{Status: 409}, true, none},
		"locked rule":     {&client.Error{Status: 401, Class: "UnsupportedOperation"}, true, none},
		"throttled":       {&client.Error{Status: 429}, false, none},
		"no leader":       {&client.Error{Status: 503, Node: "a", RetryAfter: time.Second}, false, none},
		"disk error":      {&client.Error{Status: 500, Node: "a"}, false, none},
		"unknown outcome": {errors.Join(client.ErrUnknownOutcome, &client.Error{Status: 409}), false, none},
		"bad token":       {&client.Error{Status: 401, Class: "CannotAuthenticate"}, false, AlsoUnauthenticated},
		"disabled RSE":    {&client.Error{Status: 503, Node: "a"}, false, AlsoBlocked},
		"unsupported":     {&client.Error{Status: 500, Node: "a", Class: "UnsupportedOperation"}, false, AlsoUnsupported},
		"Rucio's failure": {&client.Error{Status: 500}, false, AlsoRucioFailure},
		"denied":          {&client.Error{Status: 401, Class: "AccessDenied"}, true, NotDenied},
		"malformed":       {&client.Error{Status: 400}, true, NotInvalid},
	} {
		assert.Equal(t, c.isRefusal, IsRefusal(c.err), name)
		for e := AlsoUnauthenticated; e <= NotInvalid; e++ {
			assert.Equal(t, c.isRefusal != (e == c.changedBy), IsRefusal(c.err, e), "%s with exception %d", name, e)
		}
	}
}
