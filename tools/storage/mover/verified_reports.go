package mover

import (
	"context"
	"errors"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/checksum"
)

const (
	// verifiedAtOnce is the maximum number of files in one report.
	verifiedAtOnce = 500
	// verifiedDelay is the time for which a mover holds back the result of a successful checksum verification, so
	// that it can report several files in one request.
	verifiedDelay = 2 * time.Second
)

// verifiedBatch collects the replicas of an RSE whose content was read and matches the catalogue, so that they can
// be reported in one request.
type verifiedBatch struct {
	rse   string
	files []client.VerifiedReplica
	first map[client.DIDName]bool // files that have no checksum in the catalogue until this batch is reported
	since time.Time
}

func (b *verifiedBatch) addFile(f *storedFile, sums checksum.Sums, compared bool) {
	if len(b.files) == 0 {
		b.since, b.first = time.Now(), map[client.DIDName]bool{}
	}
	b.files = append(b.files, client.VerifiedReplica{
		Scope: f.Scope, Name: f.Name, IfVersion: f.version, Compared: compared,
		Bytes: int64(f.Bytes), Adler32: sums.Adler32, MD5: sums.MD5, SHA256: sums.SHA256,
	})
	if !hasChecksum(&f.DeletionJob) {
		b.first[f.name()] = true
	}
}

func (b *verifiedBatch) isDue() bool {
	return len(b.files) >= verifiedAtOnce || len(b.files) > 0 && time.Since(b.since) >= verifiedDelay
}

// reportVerified reports a batch of verified replicas to the catalogue, and empties the batch. It returns how many
// of them the catalogue has accepted.
func (scr *scrubber) reportVerified(ctx context.Context, b *verifiedBatch) (verified int, err error) {
	files := b.files
	if b.files = nil; len(files) == 0 {
		return 0, nil
	}
	ctx, cancel := extendContext(ctx, reportTimeout)
	defer cancel()
	others, err := scr.cfg.Client.ReportVerified(ctx, b.rse, files)
	if err != nil {
		return 0, wrapDenial(err)
	}
	for _, one := range others {
		delete(b.first, client.DIDName{Scope: one.Scope, Name: one.Name})
		scr.cfg.Logger.Debug("not verified", "file", one.Scope+":"+one.Name, "rse", b.rse, "reason", one.Reason)
	}
	scr.found.checksummed.Add(int64(len(b.first)))
	return len(files) - len(others), nil
}

// sendVerified reports a batch of verified replicas to the catalogue. It returns nil, not an error, if the
// catalogue does not accept such reports from this mover.
func (scr *scrubber) sendVerified(ctx context.Context, b *verifiedBatch) error {
	if _, err := scr.reportVerified(ctx, b); !errors.Is(err, errNotRecorded) {
		return err
	}
	return nil
}
