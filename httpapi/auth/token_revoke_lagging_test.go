package auth

import (
	"testing"
	"time"

	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// A node that has not reached the login of a token cannot say that the token is invalid.
func TestRevocationAtALaggingNodeCanBeRetried(t *testing.T) {
	ahead := newLoginServer(t)
	ahead.Store.Advance(100)
	behind := newLoginServer(t, func(c *loginConfig) { c.Limits.Wait = 20 * time.Millisecond })
	joe := apitest.Bearing(behind.Token("joe"))
	behind.Do("POST", "/auth/revoke", `{"token":"`+ahead.Token("joe")+`"}`, joe).Want(t, 503, "ResourceTemporaryUnavailable")
	behind.Do("POST", "/auth/revoke", `{"token":"nonsense"}`, joe).Want(t, 400, "ValueError")
}
