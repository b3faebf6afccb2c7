package edge

import (
	"errors"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/httpapi/limits"
)

// checkBytes refuses a command that is too large for its account. The state machine would refuse it too, but only
// after it had entered the log.
func (req *Request) checkBytes(size int) error {
	if share.CheckBytes(size, share.UsualWork, false) == nil {
		return nil
	}

	most, err := req.readView(brief|unconfined, func(v kv.View) (int, error) { return share.MostWork(v, req.Issuer()) })
	if err != nil {
		return err
	}
	return share.CheckBytes(size, most, true)
}

// explainThrottle returns the refusal for limits.ErrThrottled, which names the account's rate, and any other error unchanged.
func (req *Request) explainThrottle(err error) error {
	if !errors.Is(err, limits.ErrThrottled) {
		return err
	}

	rate, err := req.readView(brief|unconfined, share.Work.In)
	if err != nil {
		return err
	}
	return req.Shared.Gate.TooMuchWork(req.Issuer(), share.TooMuchWork(req.Issuer(), rate).Message)
}
