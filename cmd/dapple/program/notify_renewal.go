//go:build !windows

package program

import (
	"context"

	"github.com/dapple-catalogue/dapple/internal/certfiles"
	"github.com/dapple-catalogue/dapple/tools/notify"
)

// renewingTarget closes a target's connection after a renewal, because that connection has the old certificate.
type renewingTarget struct {
	notify.Target
	certificate   *certfiles.Loader
	connectedWith *certfiles.Credentials
}

// reconnectAfterRenewals returns a target that sends with the current certificate. certificate is nil if it has none.
func reconnectAfterRenewals(target notify.Target, certificate *certfiles.Loader) notify.Target {
	_, connectsPerBatch := target.(*notify.Mailer) // the notifier also recognises it by this type
	if certificate == nil || connectsPerBatch {
		return target
	}
	return &renewingTarget{Target: target, certificate: certificate}
}

// Send implements notify.Target.
func (t *renewingTarget) Send(ctx context.Context, messages []notify.Message) (taken int, err error) {
	if current := t.certificate.Current(); current != t.connectedWith {
		t.Close()
		t.connectedWith = current
	}
	return t.Target.Send(ctx, messages)
}
