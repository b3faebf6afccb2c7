package storagecheck

import (
	"cmp"
	"fmt"
)

// unlabelledChecksums decides whether the checksums of 8 digits under a title such as "checksum" are Adler-32s. They
// are once one of them agrees with the catalogue. Until then, the files that would differ are held back.
type unlabelledChecksums struct {
	areAdler32 bool
	held       []entry
	// dropped counts the checksums that were not compared.
	dropped int
}

// maxHeld is the number of disagreeing checksums after which the check stops waiting for one that agrees.
const maxHeld = 1000

// compareOrHold compares a listed file with the catalogue, as soon as the algorithm of its checksum is known.
func (c *check) compareOrHold(e *entry) error {
	u := &c.unlabelled
	if e.listed.unlabelled == "" || e.known.adler32 == "" || u.areAdler32 {
		return c.compareMeasures(e.withAdler32())
	}

	u.held = append(u.held, *e)
	u.areAdler32 = e.listed.unlabelled == e.known.adler32 || e.rival.unlabelled == e.known.adler32
	if u.areAdler32 || len(u.held) == maxHeld {
		return c.compareHeld()
	}
	return nil
}

// withAdler32 takes an unlabelled checksum for an Adler-32.
func (e *entry) withAdler32() *entry {
	e.listed.adler32 = cmp.Or(e.listed.adler32, e.listed.unlabelled)
	e.rival.adler32 = cmp.Or(e.rival.adler32, e.rival.unlabelled)
	return e
}

func (c *check) compareHeld() error {
	u := &c.unlabelled
	for n := range u.held {
		if u.areAdler32 {
			u.held[n].withAdler32()
		} else {
			u.dropped++
		}

		if err := c.compareMeasures(&u.held[n]); err != nil {
			return err
		}
	}
	u.held = u.held[:0]
	return nil
}

// releaseUnlabelled compares the files that are still held back. A single checksum shows no pattern, so it counts.
// Several are refused, because a set of damaged files looks like a list of CRC-32s.
func (c *check) releaseUnlabelled() error {
	u := &c.unlabelled
	u.areAdler32 = u.areAdler32 || u.dropped+len(u.held) == 1
	if err := c.compareHeld(); err != nil || u.dropped == 0 {
		return err
	}

	c.refuseRows(u.dropped, fmt.Sprintf("%s: %d checksums of 8 digits differ from the catalogue, but the listing does not name their algorithm: "+
		"if they are Adler-32s, add --column 'TITLE=adler32', and if they are CRC-32s, ignore them with --column 'TITLE='", c.ListingName, u.dropped))
	return nil
}
