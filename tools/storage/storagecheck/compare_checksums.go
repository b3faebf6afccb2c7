package storagecheck

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// measure holds the size and checksums of a file according to a listing or the catalogue. An unknown part is "".
type measure struct {
	bytes, adler32, md5, sha256 string
	// unlabelled has 8 digits that may be an Adler-32 or a CRC-32.
	unlabelled string
}

func measureOf(e *listing.Row) measure {
	m := measure{adler32: e.Adler32, md5: e.MD5, sha256: e.SHA256}
	if e.IsUnlabelled {
		m.adler32, m.unlabelled = "", e.Adler32
	}
	if e.Sized {
		m.bytes = strconv.FormatUint(e.Bytes, 10)
	}
	return m
}

// knownMeasure returns a file's size and checksums, as the catalogue or a replica dump gives them, in a form that
// can be compared with a storage listing. It restores the leading zeros that an Adler-32 checksum may lack.
func knownMeasure(bytes uint64, checksums ...string) measure {
	m := measure{bytes: strconv.FormatUint(bytes, 10)}
	for _, sum := range checksums {
		switch sum = strings.ToLower(sum); {
		case listing.IsUnknown(sum):
		case len(sum) <= 8:
			m.adler32 = listing.FullAdler32(sum)
		case len(sum) == 2*sha256.Size:
			m.sha256 = sum
		default:
			m.md5 = sum
		}
	}
	return m
}

func (m measure) toRecord(path string, from source) record {
	return record(path + "\x00" + string(rune(from)) + m.bytes + "\t" + m.adler32 + "\t" + m.md5 + "\t" + m.sha256 + "\t" + m.unlabelled)
}

func parseMeasure(text string) (m measure) {
	m.bytes, text, _ = strings.Cut(text, "\t")
	m.adler32, text, _ = strings.Cut(text, "\t")
	m.md5, text, _ = strings.Cut(text, "\t")
	m.sha256, m.unlabelled, _ = strings.Cut(text, "\t")
	return m
}

// merge takes the known parts of a further row. A value that they replace with another one goes to replaced.
func (m *measure) merge(row measure, replaced *measure) {
	mergePart := func(part *string, value string, replaced *string) {
		if value != "" && value != *part {
			*replaced, *part = *part, value
		}
	}

	mergePart(&m.bytes, row.bytes, &replaced.bytes)
	mergePart(&m.adler32, row.adler32, &replaced.adler32)
	mergePart(&m.md5, row.md5, &replaced.md5)
	mergePart(&m.sha256, row.sha256, &replaced.sha256)
	mergePart(&m.unlabelled, row.unlabelled, &replaced.unlabelled)
}

// describeDifference says how a file's size or checksum in a storage listing (m) differs from that in the catalogue
// (known), or returns "".
func (m measure) describeDifference(known measure) string {
	for _, part := range [...][3]string{
		{"size", m.bytes, known.bytes}, {"Adler-32", m.adler32, known.adler32}, {"MD5", m.md5, known.md5}, {"SHA-256", m.sha256, known.sha256},
	} {
		if part[1] != "" && part[2] != "" && part[1] != part[2] {
			return fmt.Sprintf("its %s is %s in the listing and %s in the catalogue", part[0], part[1], part[2])
		}
	}
	return ""
}

// lacksChecksum reports whether m has a checksum, but known has none of the same algorithm.
func (m measure) lacksChecksum(known measure) bool {
	return m.adler32+m.md5+m.sha256 != "" && !m.sharesChecksum(known)
}

// sharesChecksum reports whether both measures have a checksum of the same algorithm.
func (m measure) sharesChecksum(known measure) bool {
	return (m.adler32 != "" && known.adler32 != "") || (m.md5 != "" && known.md5 != "") || (m.sha256 != "" && known.sha256 != "")
}

// hasFurtherChecksum reports whether m has a checksum of an algorithm that known lacks.
func (m measure) hasFurtherChecksum(known measure) bool {
	return (m.adler32 != "" && known.adler32 == "") || (m.md5 != "" && known.md5 == "") || (m.sha256 != "" && known.sha256 == "")
}

// queuedFile is a listed file with a kind of checksum that the dump lacks.
type queuedFile struct {
	entry
	isReported bool // it differs from the dump already
}

// compareMeasures compares the size and checksums of a file in a storage listing with those in a dump of the
// catalogue's replicas. A dump has only one checksum per file. If the listing uses another algorithm, the file is
// queued for a lookup in the live catalogue.
func (c *check) compareMeasures(e *entry) error {
	isReported := c.reportDifference(e)
	if !e.listed.hasFurtherChecksum(e.known) {
		c.countCompared(e, e.listed.depthWith(e.known))
		return nil
	}

	c.needChecksums = append(c.needChecksums, queuedFile{*e, isReported})
	if len(c.needChecksums) < actBatch {
		return nil
	}
	return c.compareQueued()
}

func (c *check) reportDifference(e *entry) bool {
	why := cmp.Or(e.listed.describeDifference(e.known), e.rival.describeDifference(e.known))
	if why != "" {
		c.summary.Differing++
		if c.Differs != nil {
			c.Differs(client.DIDName{Scope: e.scope, Name: e.name}, why)
		}
	}
	return why != ""
}

func (c *check) compareQueued() error {
	unsure := c.needChecksums
	if c.needChecksums = nil; len(unsure) == 0 {
		return nil
	}
	query := client.ReplicaQuery{AllStates: true, OnlyOwn: true}
	for i := range unsure {
		query.DIDs = append(query.DIDs, client.DIDName{Scope: unsure[i].scope, Name: unsure[i].name})
	}
	known := map[client.DIDName]measure{}
	for file, err := range c.Client.ListReplicas(c.ctx, query) {
		// The files come from replica dumps that may belong to another catalogue, so it is no error if the live
		// catalogue does not know them.
		if errors.Is(err, client.ErrNotFound) || errors.Is(err, client.ErrInvalid) {
			break
		}
		if err != nil {
			return fmt.Errorf("read the checksums of listed files: %w", err)
		}
		known[client.DIDName{Scope: file.Scope, Name: file.Name}] = knownMeasure(file.Bytes, file.Adler32, file.MD5, file.SHA256)
	}
	for i := range unsure {
		c.compareWithLive(&unsure[i], known[query.DIDs[i]])
	}
	return nil
}

// compareWithLive finishes the comparison of a queued file. live is empty if the live catalogue does not know it.
func (c *check) compareWithLive(file *queuedFile, live measure) {
	e := &file.entry
	withDump := e.listed.depthWith(e.known)

	// If the dump has confirmed a checksum, the live catalogue counts only if it still has that content.
	isSameContent := live != (measure{}) && live.describeDifference(e.known) == ""
	if isSameContent || e.listed.lacksChecksum(e.known) {
		e.known = live
	}
	c.countCompared(e, max(withDump, e.listed.depthWith(e.known)))

	differs := file.isReported || c.reportDifference(e)
	if !differs && e.listed.lacksChecksum(e.known) {
		c.summary.Uncompared++
	}
}
