package edge

import (
	"io"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/limits"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// growBody copies body into a buffer of the given capacity, if the limits on bodies allow that.
func (req *Request) growBody(body []byte, size int64) ([]byte, error) {
	if err := req.Ticket().ChargeBody(size); err != nil {
		return nil, err
	}
	return append(make([]byte, 0, size), body...), nil
}

// largeBody is the size from which a buffer grows by a quarter instead of doubling, so that the memory
// charged stays close to the bytes received.
const largeBody = 4 << 20

// nextBufferSize returns the capacity to which a full body buffer grows.
func nextBufferSize(size int64) int64 {
	if size >= largeBody {
		return size + size/4
	}
	return size * 2
}

// BodyClients returns the clients against whose shares a body counts: the account, if the request has one, and the source
// address, unless it is a trusted proxy.
func (req *Request) BodyClients() (clients []string) {
	if account := req.Issuer(); account != "" {
		clients = append(clients, "account "+account)
	}
	if !req.Shared.Trusts(req.sourceAddress()) {
		clients = append(clients, "source "+req.ClientNetwork())
	}
	return clients
}

// admitDecoding waits until a body that has been read may be decoded.
func (req *Request) admitDecoding(body []byte) (err error) {
	if r := req.Route; r != nil && r.Reads() && !r.NeverQueues() {
		read := req.routeRead()
		read.Decoded, req.views.keepsTurn = rucio.DecodedSize(body), true
		return req.admitRead(read)
	}

	write := limits.Write{Received: int64(len(body)), Decoded: rucio.DecodedSize(body)}
	if write.IsLarge() && req.Ticket().IsPending() {
		write.HasRate, err = req.readView(brief|unconfined, func(v kv.View) (bool, error) { return share.Applies(v, req.Issuer()) })
		if err != nil {
			return err
		}
	}
	return req.explainThrottle(req.Ticket().AdmitWrite(write))
}

// chargeCommandBytes counts a command that is much larger than its request body against the limits on body memory,
// before the command is encoded. That happens when a command repeats one string of the body for each item.
func (req *Request) chargeCommandBytes(size int64) error {
	if size <= 2*req.Ticket().BodyBytes()+firstBuffer {
		return nil
	}
	if most := req.Limits().Body; size > most {
		return command.Errorf(command.CodeTooManyItems, "the request expands to %d bytes, and the limit is %d (--max-body): send it in parts", size, most)
	}
	return req.Ticket().ChargeBody(size)
}

// CountedBody returns the body for a handler outside the API, such as the console. Bytes read from it count against the
// same limits as API bodies. Beyond a limit, reading returns a limits.Error.
func (req *Request) CountedBody() io.ReadCloser { return &countedBody{req.Request.Body, req.Ticket()} }

type countedBody struct {
	io.ReadCloser
	ticket *limits.Ticket
}

// formCopies is the factor by which an HTML form posted to the web console counts against the limits on body memory.
// The form is in memory three times: as received, decoded, and in the request to the API.
const formCopies = 3

func (b *countedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if refusal := b.ticket.ChargeBody(b.ticket.BodyBytes() + int64(n)*formCopies); refusal != nil {
		return 0, refusal
	}
	return n, err
}
