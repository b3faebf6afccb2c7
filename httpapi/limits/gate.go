package limits

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/internal/heapgate"
)

// The budget of memory is the heap's room, which is half of a small node's memory. Each pool gets so many 32nds of it,
// which are 4 MiB on a node with 256 MiB. The idle connections take the remaining 8, which --max-connections bounds.
// The sum is 37, about as much as the heap's gate lets a single read take.
const (
	headerParts     = 1
	arrivalParts    = 9
	refusedParts    = 2
	decodedParts    = 6
	turnParts       = 6
	archiveParts    = 1
	compressorParts = 4
)

const (
	// compressorBytes is the most memory of one compressor.
	compressorBytes = 2 << 20
	// anonymousWaits is the number of requests from one source that may wait for the log before their account is known.
	anonymousWaits = 64
	// patience is how long a request waits for the memory of a page or a small body, or for a slot. It is below the usual
	// timeout of clients, 30 s.
	patience = 20 * time.Second
)

// Config has the settings of a Gate. All are required, except Pace.
type Config struct {
	Heap *heapgate.Gate
	// Pace pauses the accounts whose writes are slow to apply.
	Pace *share.Pace
	// AdmitCommand returns an error if the queue of commands has no place for a further write of the account, beside the
	// given pending writes.
	AdmitCommand func(account string, writes, bytes int) error

	// The remaining fields are those of edge.Limits.
	Body, BodiesInFlight              int64
	Connections, LongReads            int
	HeaderBytes                       int
	Write, Stall, Refusal, ReadHeader time.Duration
}

// Gate has all limits of a node's API. It is safe for concurrent use.
type Gate struct {
	Config

	// These pools have the budget's bytes.
	Headers     Pool // the large headers that are arriving, by source
	Arrivals    Pool // the streams, headers and bodies of requests, by account
	Refused     Pool // the streams that did not fit into Arrivals, until their refusal is sent
	Decoded     Pool // the decoded bodies of writes, by account
	Turns       Pool // the records and responses of requests that have a view, by account
	Archives    Pool // the archives for bug reports that are being sent
	Compressors Pool // counts compressors of compressorBytes

	// These pools keep the limits that flags set. Their bytes count in one of the pools above too.
	Bodies     Pool // all bodies
	BodyShares Pool // the bodies of an account, or of a source
	Decodings  Pool // the decoded bodies of an account
	Pages      []*pageClass

	// These pools count requests.
	Slots, Processors     Pool // long reads, and those of them that compute
	WritePermits          Pool // the large or throttled writes of an account
	Returning             Pool // the deferred writes that are sent again
	Waits, AnonymousWaits Pool // requests that wait for the log or for other writes, by account, or else by source
	Starts                Pool // connections with HTTP/2 that are about to begin a stream
	HeldRefusals          Pool // refusals that are being delayed

	// Denied slows the accounts whose writes lack permission again and again.
	Denied *DeniedWrites
	// PendingWrites counts the writes whose bodies are being read or decoded, and PendingBytes the bytes of those bodies.
	PendingWrites, PendingBytes atomic.Int64

	growing     sync.Mutex // held while a large body is charged
	working     Pool       // counts the long reads that do not wait for their clients
	slotUse     slotUse
	secureConns atomic.Int64 // counts the open connections with TLS
	nextWrites  sync.Map     // maps a throttled account to the time.Time at which it may write again
}

// NewGate divides a node's memory, and returns its limits.
func NewGate(cfg Config) (*Gate, error) {
	part := cfg.Heap.Room() / 32
	connections, slots := int64(cfg.Connections), int64(cfg.LongReads)
	// Long reads leave one processor to short requests, which would otherwise wait until Go preempts a long read.
	processors := int64(max(1, runtime.GOMAXPROCS(0)-1))

	denied, err := newDeniedWrites()
	return &Gate{
		Config: cfg,

		Headers:     Pool{Total: headerParts * part, Ratio: 1},
		Arrivals:    Pool{Total: max(arrivalParts*part, cfg.Body*5/4), Ratio: 7},
		Refused:     Pool{Total: refusedParts * part, Ratio: 7},
		Decoded:     Pool{Total: min(decodedParts*part, cfg.BodiesInFlight)},
		Turns:       Pool{Total: turnParts * part, Ratio: 2},
		Archives:    Pool{Total: archiveParts * part},
		Compressors: Pool{Total: max(compressorParts*part/compressorBytes, 2)},

		Bodies:     Pool{Total: cfg.BodiesInFlight},
		BodyShares: Pool{Share: max(cfg.BodiesInFlight/2, cfg.Body+1)},
		Decodings:  Pool{Share: max(1, min(decodedParts*part, cfg.BodiesInFlight)/4)},
		Pages:      newPageClasses(cfg.BodiesInFlight),

		Slots:          Pool{Total: slots, Share: max(1, slots/2)},
		Processors:     Pool{Total: processors},
		WritePermits:   Pool{Share: writePermits},
		Returning:      Pool{Share: returningWrites},
		Waits:          Pool{Share: max(1, connections/2)},
		AnonymousWaits: Pool{Share: anonymousWaits},
		Starts:         Pool{Total: 4 * processors},
		HeldRefusals:   Pool{Total: max(1, connections/4)},

		slotUse: slotUse{changed: map[string]time.Time{}, lacked: map[string]time.Time{}},
		Denied:  denied,
	}, err
}
